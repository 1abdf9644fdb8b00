package import APITypes
import Basics
package import Jute
package import Replica
import Routes
import ZnodeTree

// What a request says about a new znode.
extension Call {
    /// How a write to `/v1/znodes` creates a znode, according to its query and its envelope (see
    /// `ZnodeBody`).
    ///
    /// - Parameters:
    ///   - body: The body. An envelope may have `mode`, `ttl` and `acl`.
    ///   - sequential: Whether ZooKeeper's sequence number is added to the name.
    /// - Returns: Nil if the request says nothing about the creation.
    /// - Throws: `bad-parameter`, `bad-request`, `bad-session`, `bad-acl`, `not-enabled`.
    package func createOptions(
        _ body: ZnodeBody, sequential: Bool = false
    ) throws(Problem) -> CreateOptions? {
        let mode = try query.choice("mode", RequestedMode.self)
        let ttl = try query.lifetime("ttl")
        guard mode == nil || body.mode == nil, ttl == nil || body.ttl == nil else {
            throw Problem(.badRequest, "mode and ttl must not be in both query and envelope.")
        }
        let parents = try query.flag("parents")
        let stated = try self.mode(
            mode ?? body.mode, ttl: ttl ?? body.ttl, sequential: sequential)
        let acl = try body.acl.map { acl throws(Problem) in try resolveACL(acl) }
        guard sequential || parents || stated != nil || acl != nil else { return nil }
        return CreateOptions(
            mode: sequential ? stated ?? .persistent(sequential: true) : stated, acl: acl,
            parents: parents)
    }

    /// The mode of a new znode, from the mode and the TTL in the request.
    ///
    /// - Returns: The mode; nil if the request has neither a mode nor a TTL.
    func mode(
        _ mode: RequestedMode?, ttl: Duration?, sequential: Bool
    ) throws(Problem) -> CreateOperation.Mode? {
        if ttl != nil, let mode, mode != .persistentWithTTL {
            throw Problem(.badRequest, "Only the mode persistent-with-ttl can have a ttl.")
        }
        switch mode {
        case nil where ttl == nil:
            return nil
        case nil, .persistentWithTTL:
            guard let ttl else {
                throw Problem(.badRequest, "The mode persistent-with-ttl needs a ttl.")
            }
            guard context.options.extendedTypes else {
                throw Problem(.notEnabled, "TTLs need extendedTypesEnabled.")
            }
            guard (1...DataTree.maxTTL).contains(ttl.milliseconds) else {
                throw Problem(.badRequest, "A ttl must be from 1 ms to 34 years.")
            }
            return .ttl(milliseconds: ttl.milliseconds, sequential: sequential)
        case .persistent:
            return .persistent(sequential: sequential)
        case .ephemeral:
            guard session != nil else {
                throw Problem(.badSession, "An ephemeral znode needs Aviary-Session.")
            }
            return .ephemeral(sequential: sequential)
        case .container:
            guard !sequential else {
                throw Problem(.badRequest, "ZooKeeper has no sequential containers.")
            }
            return .container
        }
    }

    /// Replaces `auth` in an ACL by the client's identities. The replica needs this form to compare
    /// the ACL with the one of an existing znode.
    package func resolveACL(_ acl: [ACL]) throws(Problem) -> [ACL] {
        do throws(ErrorCode) {
            return try AccessPolicy.resolve(acl, for: identities)
        } catch {
            let lacksUser =
                acl.contains { $0.identity.scheme == "auth" }
                && identities.allSatisfy { $0.scheme == "ip" || $0.isRight }
            let detail =
                "The scheme auth needs a password (--user) or a certificate. For tokens, use `aviary protect`."
            throw Problem(.badACL, lacksUser ? detail : nil)
        }
    }
}
