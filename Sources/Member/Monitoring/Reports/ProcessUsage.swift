package import JSON

/// What a member reports about its own process.
package struct ProcessUsage: Equatable, Sendable, JSONWritable {
    /// In the last second; 100 is one core.
    package var cpuPercent: Int64 = 0
    package var memoryBytes: Int64 = 0
    package var uptimeMs: Int64 = 0
    /// Nil if no scheduled backup is known.
    package var backupAgeMs: Int64?
    /// How often the process has got a leader's whole state.
    package var statesReceived: Int64 = 0

    package init() {}

    /// Reads what `write` has written.
    init?(_ json: JSONValue?) {
        guard let cpu = json?["cpuPercent"]?.figure, let memory = json?["memoryBytes"]?.figure,
            let uptime = json?["uptimeMs"]?.figure, let states = json?["statesReceived"]?.figure
        else { return nil }
        cpuPercent = cpu
        memoryBytes = memory
        uptimeMs = uptime
        statesReceived = states
        backupAgeMs = json?["backupAgeMs"]?.figure
    }

    package func write(to json: inout JSONWriter) {
        json.object { json in
            json.member("cpuPercent", cpuPercent)
            json.member("memoryBytes", memoryBytes)
            json.member("uptimeMs", uptimeMs)
            json.member("backupAgeMs", backupAgeMs)
            json.member("statesReceived", statesReceived)
        }
    }
}
