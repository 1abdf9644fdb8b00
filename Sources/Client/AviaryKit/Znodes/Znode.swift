import Foundation

public struct Znode: Decodable, Sendable {
    public struct Stat: Decodable, Sendable {
        public let czxid: String
        public let mzxid: String
        public let ctime: Int64
        public let mtime: Int64
        public let version: Int
        public let numChildren: Int
        public let mode: String
        public let ephemeralOwner: String?
    }

    public let path: String
    /// Nil if the value is not UTF-8.
    public let text: String?
    private let base64: Data?
    public let stat: Stat

    public var bytes: [UInt8] { base64.map(Array.init) ?? Array((text ?? "").utf8) }

    /// For `ifMatch`.
    public var tag: String { entityTag ?? "\"\(stat.mzxid)\"" }
    /// The `ETag` of the answer, which also names the ensemble. A proxy may have removed it.
    var entityTag: String?
}

extension Znode {
    /// Reads an answer to `?raw`, whose headers have the stat.
    init(_ answer: Answer, at path: String) throws(AviaryError) {
        func number(_ name: String) -> Int64? { answer.header(name).flatMap { Int64($0) } }
        guard let czxid = answer.header("Aviary-Stat-Czxid"),
            let mzxid = answer.header("Aviary-Stat-Mzxid"),
            let pzxid = answer.header("Aviary-Stat-Pzxid"), let ctime = number("Aviary-Stat-Ctime"),
            let mtime = number("Aviary-Stat-Mtime"), let version = number("Aviary-Stat-Version"),
            let aversion = number("Aviary-Stat-Aversion"),
            let count = number("Aviary-Stat-Num-Children"),
            let mode = answer.header("Aviary-Stat-Mode"),
            number("Aviary-Stat-Data-Length") == Int64(answer.body.count)
        else { throw AviaryError(.other, "a proxy has changed the value, or removed its stat") }
        self.path = path
        text = String(validating: answer.body, as: UTF8.self)
        base64 = text == nil ? Data(answer.body) : nil
        stat = Stat(
            czxid: czxid, mzxid: mzxid, ctime: ctime, mtime: mtime, version: Int(version),
            numChildren: Int(count), mode: mode,
            ephemeralOwner: answer.header("Aviary-Stat-Ephemeral-Owner"))
        // The tag of the whole znode, as JSON has it. That of the bytes has only the first part.
        entityTag = answer.tag.map { tag in
            let end = tag.lastIndex(of: "@") ?? tag.dropLast().endIndex
            return "\(tag[..<end]).\(pzxid).\(aversion)\(tag[end...])"
        }
    }
}

public struct ZnodeEvent: Decodable, Sendable {
    public enum Kind: String, Decodable, Sendable { case created, changed, deleted, children, acl }
    public enum Scope: String, Sendable { case node, children, subtree }

    public let zxid: String
    public let type: Kind
    public let path: String
    /// Nil if the value is not UTF-8. A document's note is no value, so its text is empty.
    public let text: String?
    private let base64: Data?
    public let stat: Znode.Stat?
    private let forgotten: Bool?

    private enum CodingKeys: CodingKey {
        case zxid, type, path, text, base64, stat, forgotten, note
    }

    public init(from decoder: any Decoder) throws {
        let members = try decoder.container(keyedBy: CodingKeys.self)
        zxid = try members.decode(String.self, forKey: .zxid)
        type = try members.decode(Kind.self, forKey: .type)
        path = try members.decode(String.self, forKey: .path)
        let isNote = try members.decodeIfPresent(Bool.self, forKey: .note) == true
        text = isNote ? "" : try members.decodeIfPresent(String.self, forKey: .text)
        base64 = try members.decodeIfPresent(Data.self, forKey: .base64)
        stat = try members.decodeIfPresent(Znode.Stat.self, forKey: .stat)
        forgotten = try members.decodeIfPresent(Bool.self, forKey: .forgotten)
    }

    /// Whether an administrator has withdrawn the value.
    public var isForgotten: Bool { forgotten == true }

    public var bytes: [UInt8] { base64.map(Array.init) ?? Array((text ?? "").utf8) }
}

/// One step of a transaction.
public struct ZnodeOperation: Encodable, Sendable {
    public enum Kind: String, Encodable, Sendable { case check, create, set, put, delete }

    private let op: Kind
    private let path: String
    private let base64: Data?
    private let ifMatch: String?
    private let parents: Bool?
    private let acl: [ACLEntry]?

    /// `put` sets or creates. It and `create` also create parents. A `check` may compare a value.
    public init(
        _ kind: Kind, _ path: String, _ text: String? = nil, bytes: [UInt8]? = nil,
        ifMatch: String? = nil, acl: [ACLEntry]? = nil
    ) {
        // Only an existing znode has a tag.
        let kind = kind == .put && ifMatch != nil ? .set : kind
        op = kind
        self.path = path
        self.ifMatch = ifMatch
        self.acl = acl
        base64 = bytes.map { Data($0) } ?? text.map { Data($0.utf8) }
        parents = kind == .create || kind == .put ? true : nil
    }
}

public struct ZnodeWrite: Sendable {
    public let zxid: String
    /// The znode that `set` or `create` has written.
    public let path: String?
}
