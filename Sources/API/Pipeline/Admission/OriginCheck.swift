package import APITypes
import Basics
package import HTTPServer
import Jute
package import Monitoring
import Routes
import Synchronization

/// Refuses requests that foreign web pages send through a user's browser.
///
/// The header `Host` must be a loopback name, or a name or address of this server or of another
/// member. Without this check, a web page could reach the server under the page's own host name
/// (DNS rebinding). A request that changes something is refused if its `Origin` is neither this
/// server, nor another member, nor a configured origin. The same applies to a read that a page embeds.
package final class OriginCheck: Sendable {
    /// The names and addresses of this server, besides the loopback names. A name that begins with
    /// `*.` stands for all names with one more label, as in certificates.
    private let hosts: Set<String>
    /// `http.cors.origins`.
    private let origins: Mutex<[String]> = Mutex([])
    /// Spares each answer the lock of `origins`.
    let hasOrigins: Atomic<Bool> = Atomic(false)
    /// A node without TLS also accepts `https` in its own origin, because a proxy may have TLS.
    private let hasTLS: Bool
    /// The last known URL of each member. The URL of a member that has failed stays, because the
    /// dashboard that it has served continues with the other members. The URL goes when the member
    /// is removed, or its number gets another address.
    private let memberURLs = Mutex<[PeerID: (url: String, quorumAddress: String?)]>([:])

    /// The origins of the members' web names.
    private let webURLs: Mutex<[String]> = Mutex([])

    /// The hosts in the lines `server.N` of the present members.
    private let memberHosts = Mutex<[String]>([])
    private let notes = Atomic(0)

    /// Changes after the members or the origins may have changed.
    var version: Int { notes.load(ordering: .acquiring) }

    package init(hosts: [String] = [], origins: [String] = [], hasTLS: Bool = false) {
        self.hasTLS = hasTLS
        self.hosts = Set(hosts.map { $0.lowercased() })
        replace(origins: origins)
    }

    package func replace(origins new: [String]) {
        origins.withLock { $0 = new.map { $0.lowercased() } }
        hasOrigins.store(!new.isEmpty, ordering: .relaxed)
        notes.add(1, ordering: .releasing)
    }

    package func note(members: [ClusterMember]) {
        var urls: [PeerID: (url: String, quorumAddress: String?)] = [:]
        for member in members {
            urls[member.id] = member.url.map { ($0.lowercased(), member.quorumAddress) }
        }
        let earlier = memberURLs.withLock { exchange(&$0, with: urls) }
        if earlier.mapValues(\.url) != urls.mapValues(\.url) { notes.add(1, ordering: .releasing) }
        let web = Set(members.filter { !$0.isForeign }.flatMap(\.webURLs)).sorted()
        if webURLs.withLock({ exchange(&$0, with: web) }) != web {
            notes.add(1, ordering: .releasing)
        }
    }

    package func note(hosts: [String]) {
        let new = hosts.map { $0.lowercased() }
        if memberHosts.withLock({ exchange(&$0, with: new) }) != new {
            notes.add(1, ordering: .releasing)
        }
    }

    package func lastURL(of member: ClusterMember) -> String? {
        memberURLs.withLock { $0[member.id] }.flatMap {
            $0.quorumAddress == member.quorumAddress ? $0.url : nil
        }
    }

    /// The URLs of the members, in the order of their ids, and then those of their web names.
    package var members: [String] {
        memberURLs.withLock { $0.sorted { $0.key < $1.key }.map(\.value.url) }
            + webURLs.withLock { $0 }
    }

    /// Whether web pages of this origin may use this server. A member at `127.0.0.1` also counts as
    /// `localhost`.
    func admits(origin: String) -> Bool {
        origins.withLock { $0.contains(origin) }
            || members.contains {
                $0 == origin || $0.replacing("//127.0.0.1:", with: "//localhost:") == origin
            }
    }

    /// Checks the headers `Host` and `Origin` of a request.
    ///
    /// - Throws: `misdirected` for a wrong `Host`, `forbidden` for a wrong `Origin`.
    package func check(_ head: HTTPRequestHead) throws(Problem) {
        let isRead = head.method == .get || head.method == .head || head.method == .options
        if isRead, OriginCheck.isEmbedded(head) { try checkOrigin(head) }
        try checkHost(head)
        if !isRead { try checkOrigin(head) }
    }

    /// - Throws: `misdirected` if the header `Host` names another server.
    func checkHost(_ head: HTTPRequestHead) throws(Problem) {
        if HostHeader.isPlainLoopback(head.headers["Host"]) { return }
        let host = head.headers["Host"].flatMap { String(ascii: $0)?.lowercased() }
        if host == nil, head.headers.contains("Host") { throw Problem(.misdirected) }
        if let host {
            guard let name = HostHeader.name(ofHost: host),
                hosts.contains(name) || hosts.contains(host) || name.isLoopbackHost
                    || hosts.contains("*" + name.drop { $0 != "." })
                    || memberHosts.withLock({ $0.contains(name) })
            else { throw Problem(.misdirected) }
        }
    }

    /// The detail of the refusal. The dashboard recognizes it.
    static let foreignOrigin: String = "Web pages of this origin may not do this here."

    /// Refuses a request that a foreign web page has caused.
    func checkOrigin(_ head: HTTPRequestHead) throws(Problem) {
        if isForeign(head) { throw Problem(.forbidden, Self.foreignOrigin) }
    }

    func isForeign(_ head: HTTPRequestHead) -> Bool {
        let stated = head.headers.values("Origin")
        if stated.isEmpty {
            // For an image or a link, a browser sends no origin, but it says that the page is
            // foreign.
            return head.headers["Sec-Fetch-Site"].map { isSame($0.suffix(5), as: "-site") } ?? false
        }
        guard stated.count == 1, let origin = String(ascii: stated[0])?.lowercased() else {
            return true
        }
        return !isAllowed(
            origin, host: head.headers["Host"].flatMap { String(ascii: $0)?.lowercased() })
    }

    /// Whether a browser loads the answer for a page, for example as an image or an object. The
    /// page then learns whether the request has succeeded, and so whether a znode exists.
    private static func isEmbedded(_ head: HTTPRequestHead) -> Bool {
        guard let use = head.headers["Sec-Fetch-Dest"] else { return false }
        return !isSame(use, as: "document")
    }

    private func isAllowed(_ origin: String, host: String?) -> Bool {
        if admits(origin: origin) { return true }
        guard let host else { return false }
        return (!hasTLS && origin == "http://\(host)") || origin == "https://\(host)"
    }
}
