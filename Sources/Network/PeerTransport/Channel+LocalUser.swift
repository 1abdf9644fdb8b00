import Basics
internal import Jute
internal import LocalUsers
internal import NIOCore

/// Why a connection without TLS is refused on loopback. Any user of the machine could otherwise act as a
/// member, and get the whole tree.
enum UserRefusal: Equatable, CustomStringConvertible {
    case otherUser(UInt32)
    case unknownUser
    /// The other side has closed its socket, which then has no user. Members do so in elections.
    case closed

    var description: String {
        let remedy = "need sslQuorum=true or quorum.insecure=true"
        return switch self {
        case .closed: "the other side has closed it"
        case .otherUser(let user):
            "it belongs to the Unix user \(user). Members of different users \(remedy)"
        case .unknownUser: "the kernel does not tell whose it is. On this system, members \(remedy)"
        }
    }
}

extension Channel {
    /// Call it only after bytes have arrived: a socket that is not accepted yet has no user.
    var userRefusal: UserRefusal? {
        // A local process can choose any address of this machine for its own end.
        let isLocal = [localAddress, remoteAddress].contains {
            PeerAddress($0)?.host.isLoopbackHost != false
        }
        guard !isEncrypted, isLocal else { return nil }
        // A channel that is closed has no descriptor.
        let found = try? pipeline.syncOperations.withUnsafeTransportIfAvailable(of: CInt.self) {
            (user: LocalUser.ofPeer($0), isClosed: LocalUser.hasPeerClosed($0))
        }
        guard let user = found?.user else {
            return found?.isClosed == false ? .unknownUser : .closed
        }
        return LocalUser.isOwn(user) ? nil : .otherUser(user)
    }
}
