import { Aviary } from 'aviary-client'

const aviary = new Aviary() // AVIARY_ENDPOINTS, AVIARY_TOKEN and NODE_EXTRA_CA_CERTS
for await (const config of aviary.live('/app')) console.log(config)
