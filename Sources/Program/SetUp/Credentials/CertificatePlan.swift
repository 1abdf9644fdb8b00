import Commands
import TLS
import Text

/// What `aviary certificates` does with each certificate. It is made before any file changes.
struct CertificatePlan {
    /// A file `NAME.pem`.
    struct Existing {
        /// Empty for a client; nil if the file cannot be read.
        var hosts: [String]?
        /// In seconds since 1970.
        var expiry: Int = .max
        /// Whether the folder's authority has made it, with the subject `CN=NAME`.
        var isOwn: Bool = false

        var endText: String { TimeText.local(1_000 * Int64(expiry), "%Y-%m-%d") }

        func isDue(at now: Int) -> Bool { expiry < now + 30 * 86_400 }
    }

    struct Request {
        var nodes: [String] = []
        var clients: [String] = []
        /// Further names of the nodes.
        var aliases: [String] = []
        var renews: Bool = false
    }

    struct Step: Equatable {
        enum Action { case create, replace, keep }

        let name: String
        let owner: CertificateAuthority.Owner
        let action: Action
    }

    private(set) var steps: [Step] = []
    private(set) var warnings: [String] = []

    init(_ request: Request, existing: [String: Existing], now: Int) throws(TLSError) {
        var wanted = request.nodes.map { ($0, true) } + request.clients.map { ($0, false) }
        if wanted.isEmpty, request.renews {
            wanted = existing.filter { $1.isOwn && $1.isDue(at: now) }.sorted { $0.key < $1.key }
                .map { ($0.key, $0.value.hosts != []) }
        }
        for (name, isNode) in wanted {
            let old = existing[name]
            try check(name, isNode: isNode, old: old, request: request)
            // The loopback names are for nodes that listen on loopback or on all addresses.
            var hosts: [String] = []
            for host in [name, "localhost", "127.0.0.1", "::1"] + (old?.hosts ?? [])
                + request.aliases
            where !hosts.contains(host) {
                hosts.append(host)
            }
            steps.append(
                Step(
                    name: name, owner: isNode ? .member(hosts: hosts) : .client,
                    action: old == nil ? .create : request.renews ? .replace : .keep))
        }
        for (name, old) in existing.sorted(by: { $0.key < $1.key })
        where old.isOwn && old.isDue(at: now)
            && !(request.renews && wanted.contains { $0.0 == name })
        {
            let verb = old.expiry <= now ? "expired" : "expires"
            warnings.append(
                "\(name).pem \(verb) on \(old.endText); --renew without names replaces it")
        }
    }

    private mutating func check(
        _ name: String, isNode: Bool, old: Existing?, request: Request
    ) throws(TLSError) {
        if request.renews, old == nil {
            throw TLSError("nothing to renew: \(name).pem does not exist")
        }
        guard let hosts = old?.hosts else { return }
        if hosts.isEmpty == isNode {
            let kind = isNode ? "client" : "node"
            let slip = "\(name).pem belongs to a \(kind), so name it with --\(kind)s"
            if request.renews { throw TLSError(slip) }
            warnings.append(slip)
        } else if isNode, !request.renews, !request.aliases.allSatisfy(hosts.contains) {
            warnings.append("\(name).pem gets further names only with --renew")
        }
    }
}
