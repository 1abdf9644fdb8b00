import Basics
import JSON
import Jute

// Credentials belong to a connection, not to its session. Their replies do not wait for earlier
// writes, as in ZooKeeper.
extension ClientService {
    /// The limit for all identities of a connection, because each of its writes carries them.
    private static let maxIdentityBytes = 4 << 10
    private static let superUser = Identity(scheme: "super", id: "")

    func authenticate(
        _ connection: ClientConnection, xid: Int32, scheme: [UInt8]?, credentials: [UInt8]?
    ) {
        switch (String(ascii: scheme ?? []), credentials) {
        case ("digest", let pair?):
            let identity = Identity(digestOf: pair)
            let isSuper = options.superDigest.map {
                isEqualInConstantTime(Array($0.utf8), Array(identity.id.utf8))
            }
            guard add(identity, isSuper: isSuper ?? false, to: connection) else {
                return failAuthentication(connection, xid: xid, with: .authFailed)
            }
        // A connection has these identities from its beginning.
        case (let name?, _) where name == "ip" || name == "x509":
            guard connection.identities.contains(where: { $0.scheme == name }) else {
                return failAuthentication(connection, xid: xid, with: .authFailed)
            }
        default:
            return failAuthentication(connection, xid: xid, with: .authFailed)
        }
        connection.output.writeReply(xid, zxid: .zero, error: .ok)
        countSent(on: connection)
    }

    func authenticate(_ connection: ClientConnection, xid: Int32, saslToken token: [UInt8]) {
        var answer: [UInt8]?
        do throws(SASLFailure) {
            var login = connection.sasl.take() ?? newLogin(with: token)
            let step = try login?.step(token)
            answer = step?.answer
            if let user = step?.user {
                let identity = Identity(scheme: "sasl", id: user)
                guard add(identity, isSuper: user == options.saslSuperUser, to: connection) else {
                    throw SASLFailure("the connection has too many identities")
                }
            } else {
                connection.sasl = login
            }
        } catch {
            onFailedLogin(error, connection.address)
            let isRequired = options.requiredSchemes.contains("sasl")
            return failAuthentication(
                connection, xid: xid, with: isRequired ? .authRequired : .authFailed)
        }
        connection.output.writeReply(xid, zxid: .zero) { $0.write(buffer: answer) }
        countSent(on: connection)
    }

    /// ZooKeeper's protocol does not name the mechanism. Only with Kerberos, the first token is not
    /// empty.
    private func newLogin(with token: [UInt8]) -> (any SASLExchange)? {
        if let kerberos = options.kerberos, !token.isEmpty { return kerberos() }
        guard let passwords = options.saslPasswords else { return nil }
        return PasswordExchange(
            challenge: DigestMD5.Challenge(using: &random), passwords: passwords)
    }

    /// - Returns: False if the connection would have too many identities.
    private func add(_ identity: Identity, isSuper: Bool, to connection: ClientConnection) -> Bool {
        for new in [identity] + (isSuper ? [Self.superUser] : [])
        where !connection.identities.contains(new) {
            connection.identities.append(new)
        }
        return connection.identities.sizeBytes <= Self.maxIdentityBytes
    }

    func lacksRequiredIdentity(_ connection: ClientConnection) -> Bool {
        let schemes = options.requiredSchemes
        return !schemes.isEmpty && !connection.identities.contains { schemes.contains($0.scheme) }
    }

    /// Tells a client that its authentication has failed, and closes its connection.
    func failAuthentication(_ connection: ClientConnection, xid: Int32, with error: ErrorCode) {
        failedAuthentications += 1
        // The C client and the Java client read the token of a SASL reply even after an error.
        connection.output.writePacket { packet in
            packet.write(int: xid)
            packet.write(zxid: .zero)
            packet.write(int: error.rawValue)
            packet.write(buffer: nil)
        }
        close(connection, because: .authentication)
    }
}

extension [Identity] {
    /// The size in ZooKeeper's format.
    var sizeBytes: Int { reduce(0) { $0 + 8 + $1.scheme.utf8.count + $1.id.utf8.count } }
}
