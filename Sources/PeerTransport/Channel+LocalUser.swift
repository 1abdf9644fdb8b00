internal import Jute
internal import LocalUsers
internal import NIOCore

/// Why a connection without TLS is refused on loopback. Any user of the machine could otherwise act as a
/// member, and get the whole tree.
enum UserRefusal: Equatable, CustomStringConvertible {
    case otherUser(UInt32)
    case unknownUser

    var description: String {
        let cause =
            if case .otherUser(let user) = self {
                "it belongs to the Unix user \(user)"
            } else {
                "the kernel does not tell whose it is"
            }
        return "\(cause). Members of different users need sslQuorum=true or quorum.insecure=true"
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
        // A channel that is closed has no descriptor, and so no user.
        let user = try? pipeline.syncOperations.withUnsafeTransportIfAvailable(of: CInt.self) {
            LocalUser.ofPeer($0)
        }
        guard let user = user ?? nil else { return .unknownUser }
        return LocalUser.isOwn(user) ? nil : .otherUser(user)
    }
}
