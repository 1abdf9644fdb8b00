import AviaryClient

let aviary = try EnsembleClient()  // AVIARY_ENDPOINTS, AVIARY_TOKEN and AVIARY_CACERT
for try await config in aviary.live("/app") { print(config ?? .null) }
