import AviaryKit
import Jute

/// The newest state that the proxy's clients have seen. No read may show an older one.
struct ZxidFloor {
    private(set) var zxid: Zxid?

    mutating func raise(to answer: Answer) {
        guard let seen = answer.stateZxid else { return }
        zxid = max(zxid ?? seen, seen)
    }

    /// Takes the answer to a linearizable read that began after `doubted` was seen. If that answer is
    /// older, the ensemble was restored or replaced, and `doubted` belongs to another history.
    mutating func verify(_ doubted: Zxid, by answer: Answer) {
        if let seen = answer.stateZxid, seen < doubted, zxid == doubted { zxid = seen }
    }

    /// Whether a node has not reached the floor, or never will. The answer to HEAD has no code.
    static func isAboutFloor(_ error: AviaryError) -> Bool {
        if let code = error.code { return ["node-behind", "zxid-diverged"].contains(code) }
        return error.kind != .unavailable && [410, 503].contains(error.response?.status)
    }
}

extension Answer {
    /// Nil for a refusal that says nothing about the state.
    fileprivate var stateZxid: Zxid? {
        guard status < 400 || [404, 409, 412].contains(status) else { return nil }
        return zxid.flatMap { Zxid(parsing: $0) }
    }
}
