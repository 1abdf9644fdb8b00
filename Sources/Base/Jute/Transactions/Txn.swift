/// The body of a transaction. It contains new values, not differences. So applying it twice has the
/// same result as applying it once.
///
/// - Source: docs/internals/zookeeper/files.md, "Transaction bodies".
package enum Txn: Equatable, Sendable {
    indirect case create(CreateTxn)
    /// A delete, or a deleteContainer if `container` is true. They differ only in their type.
    case delete(path: ZnodePath, container: Bool)
    /// `version` is the new version.
    case setData(path: ZnodePath, data: [UInt8]?, version: Int32)
    /// A change of the data of `/zookeeper/config`. It differs from a setData only in its type.
    case reconfig(path: ZnodePath, data: [UInt8]?, version: Int32)
    /// `version` is the new aversion.
    case setACL(path: ZnodePath, acl: [ACL], version: Int32)
    /// Allowed only in a multi. `version` is the present version plus 1.
    case check(path: ZnodePath, version: Int32)
    case createSession(timeoutMs: Int32)
    /// The ephemerals to delete; nil in logs of ZooKeeper before 3.6, where the body is absent.
    case closeSession(paths: [ZnodePath]?)
    /// A request that was refused. It changes nothing, but it has a zxid.
    case error(ErrorCode)
    /// If one of these transactions is an `error`, none of them is applied.
    indirect case multi([Txn])

    /// The size of the body, for the most frequent transactions.
    var likelyBytes: Int {
        switch self {
        case .setData(let path, let data, _): path.bytes.count + (data?.count ?? 0) + 12
        case .create(let create): create.path.bytes.count + (create.data?.count ?? 0) + 56
        case .delete(let path, _), .check(let path, _): path.bytes.count + 8
        case .multi(let operations): operations.reduce(4) { $0 + 8 + $1.likelyBytes }
        case .error: 4
        default: 84
        }
    }

    package var type: OperationCode {
        switch self {
        case .create(let create): create.mode.type
        case .delete(_, let container): container ? .deleteContainer : .delete
        case .setData: .setData
        case .reconfig: .reconfig
        case .setACL: .setACL
        case .check: .check
        case .createSession: .createSession
        case .closeSession: .closeSession
        case .error: .error
        case .multi: .multi
        }
    }
}

/// The body of the four create transactions.
package struct CreateTxn: Equatable, Sendable {
    package enum Mode: Equatable, Sendable {
        /// A persistent znode or an ephemeral. The type of the transaction is create2 or create.
        /// Both have the same body.
        case ordinary(ephemeral: Bool, create2: Bool)
        case container
        case ttl(milliseconds: Int64)

        package var type: OperationCode {
            switch self {
            case .ordinary(_, let create2): create2 ? .create2 : .create
            case .container: .createContainer
            case .ttl: .createTTL
            }
        }
    }

    package var path: ZnodePath
    package var data: [UInt8]?
    package var acl: [ACL]
    package var mode: Mode
    /// The parent's new cversion. It counts the children that were ever created. -1 means the
    /// parent's present cversion plus 1.
    package var parentCVersion: Int32

    package init(
        path: ZnodePath, data: [UInt8]?, acl: [ACL], mode: Mode, parentCVersion: Int32
    ) {
        self.path = path
        self.data = data
        self.acl = acl
        self.mode = mode
        self.parentCVersion = parentCVersion
    }
}

extension Txn {
    /// Reads the body of a transaction of the given type.
    ///
    /// - Parameters:
    ///   - type: The type, from the header or from the multi that contains the transaction.
    ///   - reader: Its next bytes are the body. A digest may follow.
    ///   - isNested: Whether the transaction is part of a multi. Fewer types are allowed there.
    /// - Throws: `.unknownType`, and the errors of `JuteReader`.
    package init(
        type: OperationCode, from reader: inout JuteReader, isNested: Bool = false
    ) throws(JuteError) {
        switch type {
        case .multi where !isNested:
            self = .multi(try reader.readVector(minimumSize: 8, Txn.init(nestedFrom:)))
        case .createSession where !isNested:
            self = .createSession(timeoutMs: try reader.readInt())
        case .closeSession where !isNested:
            // If the record ends here, or only a digest follows, the closeSession has no body.
            var ahead = reader
            let version = reader.remaining == TxnDigest.size ? try ahead.readInt() : 0
            if reader.remaining == 0 || version == TxnDigest.currentVersion {
                self = .closeSession(paths: nil)
            } else {
                self = .closeSession(
                    paths: try reader.readVector(minimumSize: 4) { reader throws(JuteError) in
                        try reader.readPath()
                    })
            }
        case .setACL where !isNested:
            let path = try reader.readPath()
            let acl = try reader.readACL()
            self = .setACL(path: path, acl: acl, version: try reader.readInt())
        case .reconfig where !isNested:
            let path = try reader.readPath()
            let data = try reader.readBuffer()
            self = .reconfig(path: path, data: data, version: try reader.readInt())
        case .create, .create2, .createContainer, .createTTL:
            self = .create(try CreateTxn(type: type, from: &reader))
        case .delete, .deleteContainer:
            self = .delete(path: try reader.readPath(), container: type == .deleteContainer)
        case .setData:
            let path = try reader.readPath()
            let data = try reader.readBuffer()
            self = .setData(path: path, data: data, version: try reader.readInt())
        case .check:
            self = .check(path: try reader.readPath(), version: try reader.readInt())
        case .error:
            self = .error(ErrorCode(rawValue: try reader.readInt()))
        default:
            throw .unknownType(type.rawValue)
        }
    }

    /// Reads one element of a multi: its type, and its body as a buffer.
    private init(nestedFrom reader: inout JuteReader) throws(JuteError) {
        let type = OperationCode(rawValue: try reader.readInt())
        guard let range = try reader.readBufferRange() else { throw .unexpectedNull }
        // When a ZooKeeper server applies a failed multi, it changes the type of the operations
        // before the failed one, and keeps their bodies. It sends this form in a DIFF.
        if type == .error, range.count > 4 {
            self = .error(.ok)
            return
        }
        var body = JuteReader(reader.bytes, in: range)
        try self.init(type: type, from: &body, isNested: true)
        guard body.remaining == 0 else { throw .badValue }
    }

    package func writeBody(to writer: inout JuteWriter) {
        switch self {
        case .create(let create):
            create.write(to: &writer)
        case .delete(let path, _):
            writer.write(path: path)
        case .setData(let path, let data, let version),
            .reconfig(let path, let data, let version):
            writer.write(path: path)
            writer.write(buffer: data)
            writer.write(int: version)
        case .setACL(let path, let acl, let version):
            writer.write(path: path)
            writer.write(acl: acl)
            writer.write(int: version)
        case .check(let path, let version):
            writer.write(path: path)
            writer.write(int: version)
        case .createSession(let timeoutMs):
            writer.write(int: timeoutMs)
        case .closeSession(let paths):
            guard let paths else { return }
            writer.write(vector: paths) { writer, path in writer.write(path: path) }
        case .error(let code):
            writer.write(int: code.rawValue)
        case .multi(let operations):
            writer.write(vector: operations) { writer, operation in
                writer.write(int: operation.type.rawValue)
                // The length of the body is known only afterwards.
                writer.write(int: 0)
                let start = writer.bytes.count
                operation.writeBody(to: &writer)
                writer.replace(intAt: start - 4, with: Int32(writer.bytes.count - start))
            }
        }
    }
}

extension CreateTxn {
    fileprivate init(type: OperationCode, from reader: inout JuteReader) throws(JuteError) {
        path = try reader.readPath()
        data = try reader.readBuffer()
        acl = try reader.readACL()
        switch type {
        case .createContainer:
            mode = .container
            parentCVersion = try reader.readInt()
        case .createTTL:
            parentCVersion = try reader.readInt()
            mode = .ttl(milliseconds: try reader.readLong())
        default:
            mode = .ordinary(ephemeral: try reader.readBool(), create2: type == .create2)
            // The oldest form of a create ends here, without a parentCVersion.
            parentCVersion =
                reader.remaining == 0 && type == .create ? -1 : try reader.readInt()
        }
    }

    fileprivate func write(to writer: inout JuteWriter) {
        writer.write(path: path)
        writer.write(buffer: data)
        writer.write(acl: acl)
        if case .ordinary(let ephemeral, _) = mode { writer.write(bool: ephemeral) }
        writer.write(int: parentCVersion)
        if case .ttl(let milliseconds) = mode { writer.write(long: milliseconds) }
    }
}
