import HTTPServer
import Jute

/// Decides whether a request may use the proxy's login. In doubt, it may not.
struct LendingRule: Sendable {
    /// Why a request goes to the nodes without the login.
    enum Reason: Equatable {
        case ownCredentials, noLogin, unknownUser, otherUser, forwarded, foreignPage

        /// Is added to a node's 401.
        var explanation: String {
            switch self {
            case .ownCredentials:
                "The proxy has not lent its login, because the request has its own header Authorization."
            case .noLogin: "The proxy has no login. Run `aviary login`, and start the proxy again."
            case .unknownUser:
                "The proxy lends its login only to its own Unix user, and cannot tell whose connection this is."
            case .otherUser: "The proxy lends its login only to its own Unix user."
            case .forwarded:
                "The proxy does not lend its login to a request that has passed another proxy, or uses HTTP/1.0."
            case .foreignPage: "The proxy does not lend its login to a foreign web page."
            }
        }
    }

    let hasLogin: Bool
    let user: UInt32

    /// Nil if the request gets the login.
    func reasonToWithhold(from head: HTTPRequestHead) -> Reason? {
        if head.headers.contains("Authorization") { return .ownCredentials }
        guard hasLogin else { return .noLogin }
        return doubt(about: head)
    }

    /// Nil if the request comes from the proxy's own user, and not for a foreign page.
    func doubt(about head: HTTPRequestHead) -> Reason? {
        guard let peer = head.context.peerUser else { return .unknownUser }
        guard peer == user else { return .otherUser }
        if head.isVersion10 || head.headers.containsName(where: Self.marksProxy) {
            return .forwarded
        }
        // For an image or a link, a browser sends no origin, but it says that the page is foreign.
        let isOfOtherSite = head.headers.values("Sec-Fetch-Site").contains {
            isSame($0.suffix(5), as: "-site")
        }
        let hasOtherOrigin = head.headers.contains("Origin") && !head.hasOwnOrigin
        return isOfOtherSite || hasOtherOrigin ? .foreignPage : nil
    }

    private static func marksProxy(_ name: ArraySlice<UInt8>) -> Bool {
        isSame(name, as: "via") || isSame(name, as: "forwarded") || isSame(name, as: "x-real-ip")
            || isSame(name.prefix(12), as: "x-forwarded-")
    }
}

extension HTTPRequestHead {
    /// Whether the request comes from a page that the proxy has served under the same name and port.
    var hasOwnOrigin: Bool {
        headers["Host"].map { headers.values("Origin") == [ArraySlice("http://".utf8) + $0] }
            ?? false
    }
}
