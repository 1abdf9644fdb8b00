package import Jute
import Replica

/// The subtrees that a connection may use at all. ACLs apply in addition.
///
/// - Source: docs/appendices/zookeeper.md, "Opening the port".
package struct ClientRights: Equatable, Sendable {
    /// It includes `writable`.
    private let readable: [ZnodePath]
    private let writable: [ZnodePath]
    /// Only an administrator changes quotas, as over HTTP.
    private let isAdministrator: Bool
    /// What ACLs of the scheme `right` are compared with.
    let identities: [Identity]

    package init(
        readable: [ZnodePath], writable: [ZnodePath], isAdministrator: Bool,
        identities: [Identity] = []
    ) {
        self.identities = identities
        self.isAdministrator = isAdministrator
        self.readable = readable + writable
        self.writable = writable
    }

    package var isEmpty: Bool { readable.isEmpty }

    /// Libraries follow the members, which every reader sees over HTTP too.
    func mayRead(_ path: ZnodePath) -> Bool {
        readable.contains(where: path.isAtOrBelow) || path == SystemPath.config
    }

    /// Libraries also ask whether the parents of their subtree exist, before they create it.
    func maySee(_ path: ZnodePath) -> Bool {
        mayRead(path) || readable.contains { $0.isAtOrBelow(path) }
    }

    /// For a single operation, or one of a multi.
    func allows(_ operation: Operation) -> Bool {
        switch operation {
        case .closeSession: return true
        case .check(let path, _): return mayRead(path)
        case _ where !isAdministrator && operation.path?.isAtOrBelow(SystemPath.quota) == true:
            return false
        case .create(let create) where create.mode.isSequential:
            // With its number, `/app` would be a sibling of the subtree `/app`.
            return writable.contains {
                create.path.isAtOrBelow($0) && (create.path != $0 || $0 == .root)
            }
        default: return writable.contains(where: (operation.path ?? .root).isAtOrBelow)
        }
    }

    /// False if the whole request is refused. Each read of a multiRead is checked alone.
    func allows(_ request: LocalRequest) -> Bool {
        switch request {
        case .read(let read): read.code == .exists ? maySee(read.path) : mayRead(read.path)
        case .countDescendants(let path), .addWatch(let path, _): mayRead(path)
        case .ping, .multiRead, .getEphemerals, .whoAmI, .setWatches, .checkWatches, .refused,
            .refusedMulti:
            true
        }
    }

    /// The watches that this connection could also set anew.
    func allowed(_ earlier: EarlierWatches) -> EarlierWatches {
        EarlierWatches(
            zxid: earlier.zxid, data: earlier.data.filter(maySee),
            exists: earlier.exists.filter(maySee),
            children: earlier.children.filter(mayRead),
            persistent: earlier.persistent.filter(mayRead),
            recursive: earlier.recursive.filter(mayRead))
    }
}
