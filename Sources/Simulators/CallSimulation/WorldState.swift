import AviaryKit

/// The virtual time, the network and the token file around one client.
struct WorldState {
    typealias Reply = Result<Answer, TransportFailure>

    private(set) var time: Duration = .zero
    private(set) var ensemble: ModelEnsemble
    /// Nil if each host is a member, and tells nothing about the others.
    private(set) var members: ModelMembers?
    private var tokenNumber: Int = 1
    private var token: String = "alice-1"
    private var nextToken: (time: Duration, token: String)?
    /// Requests that are still on their way, the next one first.
    private var delayed: [(time: Duration, request: Request)] = []

    init(retention: Duration, members: ModelMembers?) {
        self.members = members
        ensemble = ModelEnsemble(retention: retention)
    }

    var tokenInFile: String { nextToken.flatMap { time >= $0.time ? $0.token : nil } ?? token }

    mutating func advance(by duration: Duration) {
        time += duration
        while let next = delayed.first, next.time <= time {
            delayed.removeFirst()
            _ = ensemble.answer(to: next.request, now: next.time)
        }
    }

    /// `patience` says for how long the client waits.
    mutating func exchange(
        _ request: Request, at host: String, with incident: Incident, patience: Duration
    ) -> Reply {
        guard let before = members else {
            return exchange(request, with: incident, patience: patience)
        }
        if before.strangers.contains(host) {
            advance(by: .milliseconds(1))
            return .success(before.refusal(of: request, byStranger: host) ?? ensemble.response(200))
        }
        let reply = exchange(request, with: incident, patience: patience)
        if incident == .replaced || incident == .usurped {
            members?.replace(leavingStranger: incident == .usurped)
        }
        guard case .success(var answer) = reply, answer.isFromNode else { return reply }
        answer.headers += before.headers(
            for: request, at: host, isBehindNAT: incident == .translated)
        return .success(answer)
    }

    private mutating func exchange(_ request: Request, with incident: Incident, patience: Duration)
        -> Reply
    {
        let retention = ensemble.records.retention
        advance(by: .milliseconds(1))
        switch incident {
        case .node, .replaced, .usurped, .translated:
            return serve(request)
        case .down:
            return failure(.connecting, "connection refused")
        case .frozen:
            advance(by: patience)
            return failure(.sent, "no answer in time")
        case .stranger:
            return failure(.refusedCertificate, "unknown CA")
        case .page200, .page302, .page404, .page503:
            if incident == .page503 { _ = serve(request) }
            return .success(Answer(status: Int(incident.rawValue) ?? 0))
        case .judging where request.method == .DELETE && request.addressedKey != nil:
            return serve(request)
        case .isolated where request.method == .GET && !request.isProbe:
            return .success(ensemble.response(200, headers: [("Aviary-Role", "looking")]))
        case .electing, .judging, .isolated:
            advance(by: patience / 4)
            return .success(ensemble.problem(503, "electing"))
        case .denied:
            return .success(ensemble.problem(401, "unauthenticated"))
        case .crowded where request.sentKey?.number == 0:
            return .success(ensemble.problem(429, "too-many-keys"))
        case .full where request.headers["Prefer"] != nil:
            return .success(ensemble.problem(429, "busy"))
        case .behind where request.sentKey != nil:
            guard case .success(let answer) = serve(request), answer.status == 201 else {
                return serve(request)
            }
            return .success(ensemble.problem(503, "node-behind", outcome: .applied))
        case .undecided where request.method != .GET:
            _ = serve(request)
            return .success(ensemble.problem(504, "outcome-unknown", outcome: .unknown))
        case .redirecting where request.method == .GET && !request.isProbe:
            return .success(ensemble.response(307, headers: [("Location", "https://z/v1/moved")]))
        case .crowded, .full, .behind, .undecided, .redirecting:
            return serve(request)
        case .lost, .cancelled:
            return loseAnswer(to: request)
        case .dropped:
            return failure(.sent, "the connection was closed")
        case .closed:
            var failure = TransportFailure(stage: .sent, reason: "the connection was closed")
            failure.isOfOldConnection = true
            return .failure(failure)
        case .truncated:
            _ = serve(request)
            return failure(.transferring, "the connection was closed")
        case .late:
            delay(request, by: retention / 5)
            return failure(.sent, "the connection was closed")
        case .repeated:
            if request.sentKey != nil { delay(request, by: retention / 5) }
            return serve(request)
        case .asleep, .dozing:
            defer { advance(by: retention * (incident == .asleep ? 1.1 : 0.6)) }
            return loseAnswer(to: request)
        case .stalled:
            advance(by: retention * 1.1)
            return serve(request)
        case .rotated, .lagging, .revoked:
            ensemble.revoke(tokenInFile)
            if incident != .revoked {
                replaceToken(name: nil, after: .seconds(incident == .lagging ? 2 : 0))
            }
            return serve(request)
        case .renamed:
            replaceToken(name: "bob\(tokenNumber)", after: .zero)
            return loseAnswer(to: request)
        case .restored:
            ensemble.restore()
            return serve(request)
        }
    }

    private mutating func serve(_ request: Request) -> Reply {
        .success(ensemble.answer(to: request, now: time))
    }

    private mutating func loseAnswer(to request: Request) -> Reply {
        _ = serve(request)
        return failure(.sent, "the connection was closed")
    }

    private func failure(_ stage: TransportFailure.Stage, _ reason: String) -> Reply {
        .failure(TransportFailure(stage: stage, reason: reason))
    }

    /// All delays are equal, so the list stays sorted.
    private mutating func delay(_ request: Request, by duration: Duration) {
        delayed.append((time + duration, request))
    }

    /// If `name` is nil, the token keeps its name.
    private mutating func replaceToken(name: String?, after delay: Duration) {
        token = tokenInFile
        tokenNumber += 1
        let name = name ?? String(token.prefix { $0 != "-" })
        nextToken = (time + delay, "\(name)-\(tokenNumber)")
    }
}
