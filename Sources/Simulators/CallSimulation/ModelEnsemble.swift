import AviaryKit
import Foundation

/// Answers requests as the nodes of a healthy ensemble do. A token has the form `NAME-NUMBER`.
struct ModelEnsemble {
    private(set) var records: KeyRecords
    private let backup: KeyRecords
    private var revoked: Set<String> = []

    init(retention: Duration) {
        records = KeyRecords(retention: retention)
        backup = records
    }

    mutating func revoke(_ token: String) { revoked.insert(token) }

    /// Goes back to the state before the first write.
    mutating func restore() { records = backup }

    mutating func answer(to request: Request, now: Duration) -> Answer {
        let token = request.token ?? "anonymous"
        if request.isProbe { return response(200) }
        if revoked.contains(token) { return problem(401, "unauthenticated") }
        let owner = token.prefix { $0 != "-" }
        if let key = request.addressedKey {
            guard request.method == .DELETE else { return problem(404, "no-outcome") }
            switch records.cancel(key, owner: owner, now: now) {
            case .unused, .cancelled: return response(204)
            case .applied: return problem(409, "already-committed")
            case .slotLost: return problem(409, "slot-lost", outcome: .unknown)
            }
        }
        if request.method == .GET { return response(200) }
        guard let key = request.sentKey else {
            records.applyWithoutKey(request.target)
            return response(200)
        }
        let offer = ("Aviary-Key-Next", "\(key.number + 1)")
        switch records.apply(request.target, key: key, owner: owner, now: now) {
        case .unused: return response(201, headers: [offer])
        case .applied: return response(201, headers: [offer, ("Idempotency-Replayed", "true")])
        case .cancelled: return problem(409, "cancelled")
        case .slotLost: return problem(409, "slot-lost", outcome: .unknown)
        }
    }

    func response(_ status: Int, headers: [(String, String)] = [], body: String = "") -> Answer {
        let retention = "\(Int(records.retention / .milliseconds(1)))"
        return Answer(
            status: status,
            headers: headers + [("Aviary-Node", "1"), ("Aviary-Key-Retention-Ms", retention)],
            body: Array(body.utf8))
    }

    func problem(
        _ status: Int, _ code: String, outcome: AviaryError.Outcome = .notApplied,
        detail: String = "refused"
    ) -> Answer {
        let isRetryable = status == 429 || status == 503
        return response(
            status,
            body: """
                {"code":"\(code)","detail":"\(detail)","outcome":"\(outcome.rawValue)",\
                "retryable":\(isRetryable)}
                """)
    }
}

extension Request {
    package var isProbe: Bool { !target.hasPrefix("/v1/") }

    var token: String? { headers["Authorization"].map { String($0.dropFirst("Bearer ".count)) } }

    var sentKey: KeyRecords.Key? { headers["Idempotency-Key"].map(KeyRecords.Key.init) }

    /// The key that the request cancels, or asks about.
    var addressedKey: KeyRecords.Key? {
        let route = "/v1/outcomes/"
        guard target.hasPrefix(route) else { return nil }
        return target.dropFirst(route.count).removingPercentEncoding.map(KeyRecords.Key.init)
    }
}
