/// A write that a client requests. The leader turns it into a transaction.
///
/// - Source: ZooKeeper's `zookeeper.jute` and `MultiOperationRecord`.
package enum Operation: Equatable, Sendable {
    indirect case create(CreateOperation)
    case delete(path: ZnodePath, version: Int32)
    case setData(path: ZnodePath, data: [UInt8]?, version: Int32)
    /// `version` is the expected `aversion`, the version of the ACL.
    case setACL(path: ZnodePath, acl: [ACL], version: Int32)
    /// Allowed only in a multi.
    case check(path: ZnodePath, version: Int32)
    indirect case multi([Operation])
    case createSession(timeoutMs: Int32)
    case closeSession
    /// Deletes an empty container or an expired znode with a TTL. Only the leader itself requests
    /// this.
    case deleteContainer(path: ZnodePath)
    indirect case reconfig(ReconfigOperation)
    /// Asks the leader to give its role to another server. Only an Aviary leader can do this.
    case handOver(to: PeerID)

    package var code: OperationCode {
        switch self {
        case .create(let create): create.code
        case .delete: .delete
        case .setData: .setData
        case .setACL: .setACL
        case .check: .check
        case .multi: .multi
        case .createSession: .createSession
        case .closeSession: .closeSession
        case .deleteContainer: .deleteContainer
        case .reconfig: .reconfig
        case .handOver: .handOver
        }
    }
}

package struct CreateOperation: Equatable, Sendable {
    package enum Mode: Equatable, Sendable {
        case persistent(sequential: Bool)
        case ephemeral(sequential: Bool)
        case container
        case ttl(milliseconds: Int64, sequential: Bool)

        package var isSequential: Bool {
            switch self {
            case .persistent(let sequential), .ephemeral(let sequential),
                .ttl(_, let sequential):
                sequential
            case .container:
                false
            }
        }
    }

    /// The code of the request: create, create2, createContainer or createTTL. It determines the
    /// type of the transaction.
    package var code: OperationCode
    package var path: ZnodePath
    package var data: [UInt8]?
    package var acl: [ACL]
    package var mode: Mode

    /// Creates a request with the code that the newest ZooKeeper clients use for `mode`.
    package init(
        path: ZnodePath, data: [UInt8]? = [], acl: [ACL] = ACL.open,
        mode: Mode = .persistent(sequential: false)
    ) {
        self.path = path
        self.data = data
        self.acl = acl
        self.mode = mode
        code =
            switch mode {
            case .container: .createContainer
            case .ttl: .createTTL
            case .persistent, .ephemeral: .create2
            }
    }
}

extension Operation {
    /// Reads the body of a client's request, as it is in a REQUEST packet.
    ///
    /// - Returns: The operation, or the error that the leader must write to the log instead: bad
    ///   flags (-8), an operation that is unknown or not a write (-6), an unreadable body (-5).
    package static func decode(code: OperationCode, body: [UInt8]) -> Result<Operation, ErrorCode> {
        decode(code: code, from: JuteReader(body))
    }

    /// Like `decode(code:body:)`. The body is the rest of the reader's bytes.
    package static func decode(
        code: OperationCode, from reader: JuteReader
    ) -> Result<Operation, ErrorCode> {
        var reader = reader
        return Result { try Operation(code: code, from: &reader, insideMulti: false) }
            .mapError { $0 as? ErrorCode ?? .marshallingError }
    }

    private init(code: OperationCode, from reader: inout JuteReader, insideMulti: Bool) throws {
        switch code {
        case .create, .create2, .createContainer, .createTTL:
            self = .create(try CreateOperation(code: code, from: &reader))
        case .delete:
            self = .delete(path: try reader.readPath(), version: try reader.readInt())
        case .setData:
            self = .setData(
                path: try reader.readCheckedPath(), data: try reader.readBuffer(),
                version: try reader.readInt())
        case .check where insideMulti:
            self = .check(path: try reader.readCheckedPath(), version: try reader.readInt())
        case .setACL where !insideMulti:
            self = .setACL(
                path: try reader.readCheckedPath(), acl: try reader.readACL(),
                version: try reader.readInt())
        case .createSession where !insideMulti:
            self = .createSession(timeoutMs: try reader.readInt())
        case .closeSession where !insideMulti:
            self = .closeSession
        case .reconfig where !insideMulti:
            self = .reconfig(try ReconfigOperation(from: &reader))
        case .handOver where !insideMulti:
            self = .handOver(to: try reader.readLong())
        case .multi where !insideMulti:
            self = .multi(try Operation.decodeMulti(from: &reader))
        default:
            throw insideMulti ? ErrorCode.marshallingError : .unimplemented
        }
    }

    private static func decodeMulti(from reader: inout JuteReader) throws -> [Operation] {
        var operations: [Operation] = []
        while true {
            let code = OperationCode(rawValue: try reader.readInt())
            let isDone = try reader.readBool()
            _ = try reader.readInt()
            if isDone { return operations }
            operations.append(try Operation(code: code, from: &reader, insideMulti: true))
        }
    }

    /// The body of this operation's request.
    package var body: [UInt8] {
        var writer = JuteWriter(reserving: 256)
        writeBody(to: &writer)
        return writer.bytes
    }

    private func writeBody(to writer: inout JuteWriter) {
        switch self {
        case .create(let create):
            create.write(to: &writer)
        case .delete(let path, let version), .check(let path, let version):
            writer.write(path: path)
            writer.write(int: version)
        case .setData(let path, let data, let version):
            writer.write(path: path)
            writer.write(buffer: data)
            writer.write(int: version)
        case .setACL(let path, let acl, let version):
            writer.write(path: path)
            writer.write(acl: acl)
            writer.write(int: version)
        case .multi(let operations):
            for operation in operations {
                // In a multi, create2 is sent as create, which has the same body. Otherwise some
                // ZooKeeper leaders would write create2 into their log, and older ZooKeeper servers
                // would skip the rest of the transaction (ZOOKEEPER-4026).
                let code = operation.code == .create2 ? .create : operation.code
                writer.writeMultiHeader(type: code.rawValue, done: false)
                operation.writeBody(to: &writer)
            }
            writer.writeMultiHeader(type: -1, done: true)
        case .createSession(let timeoutMs):
            writer.write(int: timeoutMs)
        case .closeSession:
            break
        case .deleteContainer(let path):
            writer.write(path: path)
        case .reconfig(let request):
            request.write(to: &writer)
        case .handOver(let successor):
            writer.write(long: successor)
        }
    }
}

extension JuteReader {
    /// Reads a path that the leader validates before it uses it. Null is invalid like an empty path.
    fileprivate mutating func readCheckedPath() throws(JuteError) -> ZnodePath {
        ZnodePath(bytes: try readBuffer() ?? [])
    }
}

extension JuteWriter {
    package mutating func writeMultiHeader(type: Int32, done: Bool, error: Int32 = -1) {
        write(int: type)
        write(bool: done)
        write(int: error)
    }
}

extension CreateOperation {
    /// - Source: docs/internals/zookeeper/semantics.md, "Modes".
    fileprivate init(code: OperationCode, from reader: inout JuteReader) throws {
        let path = try reader.readPath()
        let data = try reader.readBuffer()
        let acl = try reader.readACL()
        let flags = try reader.readInt()
        let ttl = code == .createTTL ? try reader.readLong() : -1
        let mode: Mode
        switch (code, flags) {
        case (.createTTL, 5): mode = .ttl(milliseconds: ttl, sequential: false)
        case (.createTTL, 6): mode = .ttl(milliseconds: ttl, sequential: true)
        // With other flags, the transaction would crash a ZooKeeper server that applies it.
        case (.createTTL, _): throw ErrorCode.badArguments
        // A `create` with flag 4 means a container too.
        case (.createContainer, 0...4), (_, 4): mode = .container
        case (_, 0): mode = .persistent(sequential: false)
        case (_, 1): mode = .ephemeral(sequential: false)
        case (_, 2): mode = .persistent(sequential: true)
        case (_, 3): mode = .ephemeral(sequential: true)
        default: throw ErrorCode.badArguments
        }
        self.init(path: path, data: data, acl: acl, mode: mode)
        self.code = mode == .container ? .createContainer : code
    }

    private var flags: Int32 {
        switch mode {
        case .persistent(let sequential): sequential ? 2 : 0
        case .ephemeral(let sequential): sequential ? 3 : 1
        case .container: 4
        case .ttl(_, let sequential): sequential ? 6 : 5
        }
    }

    fileprivate func write(to writer: inout JuteWriter) {
        writer.write(path: path)
        writer.write(buffer: data)
        writer.write(acl: acl)
        writer.write(int: flags)
        if case .ttl(let milliseconds, _) = mode { writer.write(long: milliseconds) }
    }
}
