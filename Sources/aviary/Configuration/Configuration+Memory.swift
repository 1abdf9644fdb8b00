import Node
import Storage

extension Configuration {
    /// The default of `http.memory.max` and of `clients.memory.max`.
    static let defaultClientBytes = clientBytes(ofMemory: PosixDisk().memoryBytes)
    static let defaultClientBytesText = "an eighth of the memory, from 32MiB to 512MiB"

    /// How much memory the clients of one port may use. In a small container, a fixed limit would
    /// let them use all memory, and the kernel would end the node.
    static func clientBytes(ofMemory memoryBytes: Int) -> Int {
        min(max(memoryBytes / 8, 32 << 20), 512 << 20)
    }

    /// The default of `http.connections.max`.
    static let defaultConnections = connections(ofMemory: PosixDisk().memoryBytes)
    static let defaultConnectionsText = "one for each 512KiB of memory, from 500 to 10000"

    /// How many HTTP connections may be open. Each one can keep some memory that no budget counts,
    /// for example the buffers of TLS. Only this limit bounds the sum.
    static func connections(ofMemory memoryBytes: Int) -> Int {
        min(max(memoryBytes / (512 << 10), 500), 10_000)
    }
}
