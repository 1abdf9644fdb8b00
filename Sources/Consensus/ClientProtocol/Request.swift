import Jute

/// A packet of a client after the handshake.
///
/// - Source: docs/internals/client-protocol.md, "Requests".
struct Request {
    /// The client's number for the request. The reply repeats it.
    var xid: Int32
    var code: OperationCode
    var body: Body
    /// The length of the packet.
    var sizeBytes: Int

    enum Body {
        case local(LocalRequest)
        case write(Operation)
        case sync(path: [UInt8]?)
        case auth(scheme: [UInt8]?, credentials: [UInt8]?)
        case sasl(token: [UInt8])
        /// The code is unknown, or only servers may use it.
        case unknown
    }

    /// A request with more bytes ends the turn of its connection.
    static let maxQuickBytes = 4 << 10

    /// An estimate. Each path and each name in an ACL needs its own allocation, so many short ones
    /// need far more memory than their packet.
    var memoryBytes: Int {
        let parts =
            switch body {
            case .local(.setWatches(let earlier)): earlier.count
            case .local(.multiRead(let reads)): reads.count
            case .write(.multi(let operations)): 3 * operations.count
            default: 0
            }
        guard case .write(let operation) = body else { return sizeBytes + 64 * parts }
        // A name can be three times as long as in the packet, if it is not UTF-8.
        return operation.acls.reduce(sizeBytes + 64 * parts) { $0 + $1.sizeBytes + 128 * $1.count }
    }

    /// Whether the time that the request needs depends only on the size of its reply.
    var isQuick: Bool {
        switch body {
        case .local(.countDescendants), .local(.getEphemerals), .local(.multiRead): false
        default: sizeBytes <= Request.maxQuickBytes
        }
    }
}

/// A request that a node answers from its own state.
enum LocalRequest {
    case ping
    case read(Read)
    case multiRead([Read])
    case countDescendants(ZnodePath)
    case getEphemerals(prefix: [UInt8])
    case whoAmI
    case addWatch(ZnodePath, WatchModes)
    case setWatches(EarlierWatches)
    case checkWatches(ZnodePath, WatchModes, removes: Bool)
    /// The request is malformed or not allowed. It still gets its reply in order.
    case refused(ErrorCode)
    /// A multi of `count` operations, of which the one at `index` is not allowed.
    case refusedMulti(ErrorCode, index: Int, count: Int)
}

/// A read of one znode.
struct Read {
    /// exists, getData, getACL, getChildren or getChildren2.
    var code: OperationCode
    var path: ZnodePath
    var setsWatch: Bool
}

/// The watches that a client had on its previous connection.
struct EarlierWatches {
    /// The last transaction that the client has seen.
    var zxid: Zxid
    var data: [ZnodePath]
    /// Watches on znodes that did not exist.
    var exists: [ZnodePath]
    var children: [ZnodePath]
    var persistent: [ZnodePath]
    var recursive: [ZnodePath]

    var count: Int {
        data.count + exists.count + children.count + persistent.count + recursive.count
    }
}

extension OperationCode {
    static let exists = OperationCode(rawValue: 3)
    static let getData = OperationCode(rawValue: 4)
    static let getACL = OperationCode(rawValue: 6)
    static let getChildren = OperationCode(rawValue: 8)
    static let ping = OperationCode(rawValue: 11)
    static let getChildren2 = OperationCode(rawValue: 12)
    static let checkWatches = OperationCode(rawValue: 17)
    static let removeWatches = OperationCode(rawValue: 18)
    static let multiRead = OperationCode(rawValue: 22)
    static let auth = OperationCode(rawValue: 100)
    static let setWatches = OperationCode(rawValue: 101)
    static let sasl = OperationCode(rawValue: 102)
    static let getEphemerals = OperationCode(rawValue: 103)
    static let getAllChildrenNumber = OperationCode(rawValue: 104)
    static let setWatches2 = OperationCode(rawValue: 105)
    static let addWatch = OperationCode(rawValue: 106)
    static let whoAmI = OperationCode(rawValue: 107)
}

extension Request {
    /// Reads a packet. A malformed body becomes a request that is refused.
    ///
    /// - Throws: If the header or credentials are malformed. The connection must then be closed.
    init(_ packet: JuteReader) throws(JuteError) {
        var reader = packet
        sizeBytes = reader.remaining
        xid = try reader.readInt()
        code = OperationCode(rawValue: try reader.readInt())
        do throws(JuteError) {
            body = try Body(code, from: &reader)
        } catch {
            if code == .auth || code == .sasl { throw error }
            body = .local(.refused(.marshallingError))
        }
    }
}

extension Request.Body {
    fileprivate init(_ code: OperationCode, from reader: inout JuteReader) throws(JuteError) {
        switch code {
        case .getData, .exists, .getChildren, .getChildren2, .getACL:
            self = .local(.read(try Read(code, from: &reader)))
        case .setData, .create, .create2, .delete, .multi, .createContainer, .createTTL, .setACL,
            .reconfig, .closeSession:
            switch Operation.decode(code: code, from: reader) {
            case .success(let operation): self = .write(operation)
            case .failure(let error):
                self = .local(.refused(code == .multi ? .marshallingError : error))
            }
        case .sync:
            self = .sync(path: try reader.readBuffer())
        case .auth:
            try reader.skip(4)
            self = .auth(scheme: try reader.readBuffer(), credentials: try reader.readBuffer())
        case .sasl:
            self = .sasl(token: try reader.readBuffer() ?? [])
        default:
            self = try LocalRequest(code, from: &reader).map(Self.local) ?? .unknown
        }
    }
}

extension LocalRequest {
    /// Nil if the code is unknown.
    fileprivate init?(_ code: OperationCode, from reader: inout JuteReader) throws(JuteError) {
        switch code {
        case .ping: self = .ping
        case .whoAmI: self = .whoAmI
        case .multiRead: self = .multiRead(try Read.decodeMultiRead(from: &reader))
        case .getAllChildrenNumber: self = .countDescendants(try reader.readPath())
        case .getEphemerals: self = .getEphemerals(prefix: try reader.readBuffer() ?? [])
        case .setWatches, .setWatches2: self = .setWatches(try EarlierWatches(code, from: &reader))
        case .addWatch:
            let path = try reader.readPath()
            self = .addWatch(
                path, try reader.readWatchModes(from: 0, of: [.persistent, .recursive]))
        case .checkWatches, .removeWatches:
            let path = try reader.readPath()
            let modes = try reader.readWatchModes(
                from: 1, of: [.children, .data, .any, .persistent, .recursive])
            self = .checkWatches(path, modes, removes: code == .removeWatches)
        default: return nil
        }
    }
}

extension Read {
    fileprivate init(_ code: OperationCode, from reader: inout JuteReader) throws(JuteError) {
        self.code = code
        path = try reader.readPath()
        setsWatch = code == .getACL ? false : try reader.readBool()
    }

    /// The operations of a multiRead. They never set watches.
    fileprivate static func decodeMultiRead(from reader: inout JuteReader) throws(JuteError)
        -> [Read]
    {
        var reads: [Read] = []
        while true {
            let code = OperationCode(rawValue: try reader.readInt())
            let isDone = try reader.readBool()
            try reader.skip(4)
            if isDone { return reads }
            guard code == .getData || code == .getChildren else { throw .badValue }
            var read = try Read(code, from: &reader)
            read.setsWatch = false
            reads.append(read)
        }
    }
}

extension EarlierWatches {
    fileprivate init(_ code: OperationCode, from reader: inout JuteReader) throws(JuteError) {
        zxid = try reader.readZxid()
        data = try reader.readPaths()
        exists = try reader.readPaths()
        children = try reader.readPaths()
        persistent = code == .setWatches2 ? try reader.readPaths() : []
        recursive = code == .setWatches2 ? try reader.readPaths() : []
    }
}

extension JuteReader {
    fileprivate mutating func readPaths() throws(JuteError) -> [ZnodePath] {
        try readVector(minimumSize: 4) { reader throws(JuteError) in try reader.readPath() }
    }

    /// Reads a number that stands for one of `choices`. The first of them has the number `first`.
    fileprivate mutating func readWatchModes(
        from first: Int, of choices: [WatchModes]
    ) throws(JuteError) -> WatchModes {
        let index = Int(try readInt()) - first
        guard choices.indices.contains(index) else { throw .badValue }
        return choices[index]
    }
}
