import Jute
import Replica
import ZnodeTree

// Answers from the served tree.
extension ClientService {
    /// A multiRead with a longer reply is refused. A small request could ask for gigabytes.
    private static let maxMultiReadBytes = 16 << 20

    /// Writes the reply to a request.
    ///
    /// - Returns: The zxid in the reply.
    func answer(
        _ request: LocalRequest, xid: Int32, as identities: [Identity],
        on connection: ClientConnection
    ) -> Zxid {
        let (tree, zxid) = (replica.served.view(), lastZxid)
        if case .setWatches(let earlier) = request {
            restoreWatches(connection.rights?.allowed(earlier) ?? earlier, in: tree, on: connection)
        }
        var output = exchange(&connection.output, with: JuteWriter(reserving: 0))
        defer { connection.output = output }
        output.writeReply(request.isPing ? JuteWriter.pingXid : xid, zxid: zxid) {
            body throws(ErrorCode) in
            guard connection.rights?.allows(request) != false else { throw .noAuth }
            switch request {
            case .ping, .setWatches:
                break
            case .read(let read):
                try answer(read, in: tree, as: identities, on: connection, to: &body)
            case .multiRead(let reads):
                try answer(reads, in: tree, as: identities, with: connection.rights, to: &body)
            case .countDescendants(let path):
                guard let znode = tree.find(path) else { throw .noNode }
                try Self.requireReadPermission(of: path, tree.acl(of: znode), identities)
                body.write(int: Int32(clamping: tree.visibleDescendantCount(of: znode, at: path)))
            case .getEphemerals(let prefix):
                let start = prefix.allSatisfy { $0 <= UInt8(ascii: " ") } ? [] : prefix
                let paths = tree.ephemerals(of: connection.session)
                body.write(vector: paths.filter { $0.bytes.starts(with: start) }) {
                    $0.write(path: $1)
                }
            case .whoAmI:
                body.write(vector: identities.filter { !$0.isRight }) {
                    $1.withoutHash.write(to: &$0)
                }
            case .addWatch(let path, let modes):
                watches.add(modes, on: path, for: connection)
                body.write(int: ErrorCode.ok.rawValue)
            case .checkWatches(let path, let modes, let removes):
                if connection.watches[path]?.isDisjoint(with: modes) ?? true { throw .noWatcher }
                if removes { watches.remove(modes, on: path, for: connection) }
            case .refused(let error):
                throw error
            case .refusedMulti(let error, let index, let count):
                for _ in 0..<index { body.write(failedResult: .ok) }
                body.write(failedResult: error)
                for _ in index + 1..<count { body.write(failedResult: .runtimeInconsistency) }
                body.endResults()
            }
        }
        return zxid
    }

    /// The size that the reply to a quick request would have now, roughly; nil for a list with more
    /// than `maxChildren`.
    func expectedReplyBytes(_ request: LocalRequest, maxChildren: Int32) -> Int? {
        let header = 100
        guard case .read(let read) = request, read.code != .exists else { return header }
        return replica.served.read { tree in
            guard let znode = tree.find(read.path) else { return header }
            switch read.code {
            case .getData: return header + Int(tree.stat(of: znode).dataLength)
            case .getACL: return header + tree.acl(of: znode).sizeBytes
            default:
                guard tree.stat(of: znode).numChildren <= maxChildren else { return nil }
                var bytes = header
                tree.forEachChild(of: znode) { child in
                    bytes += 4 + tree.withName(of: child) { $0.count }
                    return true
                }
                return bytes
            }
        }
    }

    /// How much work the access check of a quick request would be now: each identity is compared
    /// with the whole ACL.
    func aclCheckCost(for request: LocalRequest, as identities: [Identity]) -> Int {
        guard case .read(let read) = request else { return 0 }
        return replica.served.read { tree in
            tree.find(read.path).map { tree.acl(of: $0).sizeBytes * identities.count } ?? 0
        }
    }

    private func answer(
        _ read: Read, in tree: DataTree, as identities: [Identity],
        on connection: ClientConnection, to body: inout JuteWriter
    ) throws(ErrorCode) {
        if read.code == .exists, read.path.bytes.contains(0) { throw .badArguments }
        guard let znode = tree.find(read.path) else {
            if read.code == .exists, read.setsWatch {
                watches.add(.data, on: read.path, for: connection)
            }
            throw .noNode
        }
        let acl = tree.acl(of: znode)
        connection.comparisons += acl.count * identities.count
        if read.code == .getACL, AccessPolicy.allows(.admin, to: identities, by: acl) {
            body.write(acl: acl)
        } else {
            try Self.requireReadPermission(of: read.path, acl, identities)
            if read.code == .getACL { body.write(acl: acl.map(\.masked)) }
        }
        try write(read, of: znode, in: tree, to: &body)
        guard read.setsWatch else { return }
        let isAboutData = read.code == .getData || read.code == .exists
        watches.add(isAboutData ? .data : .children, on: read.path, for: connection)
    }

    private func answer(
        _ reads: [Read], in tree: DataTree, as identities: [Identity], with rights: ClientRights?,
        to body: inout JuteWriter
    ) throws(ErrorCode) {
        var access = CachedAccessCheck(for: identities)
        let limit = body.bytes.count + max(Self.maxMultiReadBytes, 2 * options.maxPacketBytes)
        for read in reads {
            guard rights?.mayRead(read.path) != false else {
                body.write(failedResult: .noAuth)
                continue
            }
            guard let znode = tree.find(read.path) else {
                body.write(failedResult: .noNode)
                continue
            }
            guard !SystemPath.isPrivate(read.path), access.allows(.read, by: tree.acl(of: znode))
            else {
                body.write(failedResult: .noAuth)
                continue
            }
            body.beginResult(read.code)
            try write(read, of: znode, in: tree, to: &body)
            guard body.bytes.count <= limit else { throw .marshallingError }
        }
        body.endResults()
    }

    private static func requireReadPermission(
        of path: ZnodePath, _ acl: [ACL], _ identities: [Identity]
    ) throws(ErrorCode) {
        // Not even the super user may read the secret.
        guard !SystemPath.isPrivate(path), AccessPolicy.allows(.read, to: identities, by: acl)
        else {
            throw .noAuth
        }
    }

    /// Writes the data or the children, if the read asks for them, and then the stat.
    private func write(
        _ read: Read, of znode: ZnodeID, in tree: DataTree, to body: inout JuteWriter
    ) throws(ErrorCode) {
        if read.code == .getData {
            tree.withData(of: znode) { data in
                body.write(int: Int32(data?.count ?? -1))
                if let data { body.write(raw: data) }
            }
        } else if read.code == .getChildren || read.code == .getChildren2 {
            try writeChildren(of: znode, at: read.path, in: tree, to: &body)
        }
        if read.code != .getChildren {
            tree.visibleStat(tree.stat(of: znode), at: read.path).write(to: &body)
        }
    }

    private func writeChildren(
        of znode: ZnodeID, at path: ZnodePath, in tree: DataTree, to body: inout JuteWriter
    ) throws(ErrorCode) {
        let version = ChildListCache.Version(tree.stat(of: znode))
        if let list = childLists.list(of: path, at: version) {
            replica.expectWork(microseconds: list.count / 1_000)
            return body.write(raw: list)
        }
        replica.expectWork(microseconds: Int(version.childCount) / 2)
        let hidden = tree.hiddenChildren(of: path)
        let start = body.bytes.count
        // While a reply grows and is copied to the socket, it needs three times its size.
        let limit = start + options.memoryBytes / 8
        var count: Int32 = 0
        body.write(int: 0)
        tree.forEachChild(of: znode) { child in
            if hidden.contains(child) { return true }
            tree.withName(of: child) { name in
                body.write(int: Int32(name.count))
                body.write(raw: name)
            }
            count += 1
            return body.bytes.count <= limit
        }
        guard body.bytes.count <= limit else { throw .marshallingError }
        body.replace(intAt: start, with: count)
        childLists.keep(body.bytes[start...], of: path, at: version)
    }
}

extension LocalRequest {
    fileprivate var isPing: Bool { if case .ping = self { true } else { false } }
}

extension Identity {
    /// For a `digest` identity, only the user.
    fileprivate var withoutHash: Identity {
        guard scheme == "digest" else { return self }
        let user = id.utf8.prefix { $0 != UInt8(ascii: ":") }
        return Identity(scheme: scheme, id: String(decoding: user, as: UTF8.self))
    }
}

extension ACL {
    /// The entry for a client without the permission `admin`: a password's hash becomes `x`.
    fileprivate var masked: ACL {
        guard identity.scheme == "digest" else { return self }
        return ACL(permissions, Identity(scheme: "digest", id: identity.withoutHash.id + ":x"))
    }
}
