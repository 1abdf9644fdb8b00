// The programs of test_fleets.py.

import { Aviary, sleep } from '../../../../clients/javascript/client.js'

const programs = {
  async follow(client, path, values) {
    for await (const value of client.live(path, { values })) console.log(JSON.stringify(value))
  },
  async tenants(client, path, count) {
    const configs = Array.from({ length: count }, (_, n) => client.config(`${path}/customer-${n}/settings`))
    await Promise.all(configs.map(each => each.loaded()))
    const { now } = Date
    const before = configs[0].current
    Date.now = () => now() + 31_000
    console.log(before, configs[0].current)
    Date.now = now
  },
  async contend(client, path, turns) {
    for (let turn = 0; turn < turns; turn++) await client.lock(path, () => sleep(20))
    await client.close()
  },
}

const [name, count, ...words] = process.argv.slice(2)
for (let n = 0; n < count; n++) {
  programs[name](new Aviary(), ...words)
  await sleep(100)
}
