import Node
import NodeCore
import Storage

extension Configuration {
    /// The default of `http.memory.max` and of `clients.memory.max`.
    static let defaultClientBytes = ProcessMemory().plan.portBytes
    static let defaultClientBytesText = "an eighth of the memory, from 32MiB to 512MiB"

    /// The default of `http.connections.max`.
    static let defaultConnections = ProcessMemory().plan.connections
    static let defaultConnectionsText = "one for each 512KiB of memory, from 500 to 10000"

}
