/// A request to change the members of the ensemble.
///
/// - Source: docs/internals/zookeeper/semantics.md, "Changes of the members".
package struct ReconfigOperation: Equatable, Sendable {
    /// Lines `server.N=…` to add or to replace, separated by commas.
    package var joining: [UInt8]?
    /// The ids of the servers to remove, separated by commas.
    package var leaving: [UInt8]?
    /// All lines of the new membership. If not nil, `joining` and `leaving` are ignored.
    package var members: [UInt8]?
    /// The version that the present membership must have; nil for any.
    package var expected: Zxid?

    package init(members: [UInt8], expected: Zxid? = nil) {
        self.members = members
        self.expected = expected
    }

    init(from reader: inout JuteReader) throws(JuteError) {
        joining = try reader.readBuffer()
        leaving = try reader.readBuffer()
        members = try reader.readBuffer()
        let version = try reader.readZxid()
        expected = version.rawValue == -1 ? nil : version
    }

    func write(to writer: inout JuteWriter) {
        for text in [joining, leaving, members] { writer.write(buffer: text) }
        writer.write(long: expected?.rawValue ?? -1)
    }
}
