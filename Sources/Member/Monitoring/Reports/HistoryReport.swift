package import History
package import JSON
package import Jute

/// What a member reports about its history.
package struct HistoryReport: Equatable, Sendable, JSONWritable {
    /// A transfer of missing history from another member.
    package struct Fetch: Equatable, Sendable {
        package let source: PeerID
        /// How much has arrived.
        package var bytes: Int

        package init(source: PeerID, bytes: Int = 0) {
            self.source = source
            self.bytes = bytes
        }
    }

    /// The member has the whole history after this zxid.
    package var floor: Zxid
    package var fetch: Fetch?
    /// The replaced member that stays until this member has its history.
    package var awaited: PeerID?
    package var shortfall: HistoryFetch.Shortfall?
    /// Whether the member has lost the history before `floor`, or has never got it.
    package var isIncomplete: Bool = false

    package init(
        floor: Zxid, fetch: Fetch? = nil, awaited: PeerID? = nil,
        shortfall: HistoryFetch.Shortfall? = nil
    ) {
        self.floor = floor
        self.fetch = fetch
        self.awaited = awaited
        self.shortfall = shortfall
    }

    /// Reads what `write` has written.
    init?(_ json: JSONValue?) {
        guard let json, let floor = json["oldest"]?.text.flatMap(Zxid.init(parsing:)) else {
            return nil
        }
        self.floor = floor
        if let source = json["fetch"]?["from"]?.integer,
            let bytes = json["fetch"]?["bytes"]?.figure
        {
            fetch = Fetch(source: source, bytes: Int(bytes))
        }
        awaited = json["waitsFor"]?.integer
        shortfall = json["shortfall"]?.text.flatMap(HistoryFetch.Shortfall.init)
        isIncomplete = json["incomplete"] == .bool(true)
    }

    package func write(to json: inout JSONWriter) {
        json.object { json in
            json.member("oldest", floor)
            if let fetch {
                json.object("fetch") { json in
                    json.member("from", fetch.source)
                    json.member("bytes", fetch.bytes)
                }
            }
            json.member("waitsFor", ifPresent: awaited)
            json.member("shortfall", ifPresent: shortfall?.rawValue)
            if isIncomplete { json.member("incomplete", true) }
        }
    }
}

extension HistoryReport {
    /// Whether this member has history that the others lack, and have not let expire.
    package func isOnlyCopy(beside others: [HistoryReport]) -> Bool {
        others.allSatisfy { floor < $0.floor && ($0.isIncomplete || $0.fetch != nil) }
    }

    /// The member that must keep running, because this member still needs its history.
    var source: PeerID? { fetch?.source ?? awaited }

    func notices(for member: PeerID) -> [Advice] {
        [fetchNotice(for: member), shortfallNotice(for: member)].compactMap(\.self)
    }

    private func fetchNotice(for member: PeerID) -> Advice? {
        guard let source else { return nil }
        let problem =
            fetch.map {
                "is fetching the history from node \(source): \($0.bytes >> 20) MiB so far"
            }
            ?? "is waiting for the history of node \(source)"
        let action =
            awaited.map { "Keep node \($0) running. Node \(member) removes it when it is done." }
            ?? "Wait for the end before you stop or remove node \(source)."
        return Advice(member: member, problem: "Node \(member) \(problem).", action: action)
    }

    private func shortfallNotice(for member: PeerID) -> Advice? {
        switch shortfall {
        case nil: nil
        case .noRoom:
            Advice(
                member: member,
                problem:
                    "Node \(member) has room for only the newest part of the history, after zxid \(floor).",
                action:
                    "Present values are not affected. To keep more history, give new members larger disks, and check history.retention.bytes."
            )
        case .stalled:
            Advice(
                member: member,
                problem:
                    "Node \(member) has no history up to zxid \(floor), because the member that it replaced did not send it.",
                action:
                    "Present values are not affected. For earlier ones, use a backup. Next time, keep the old machine running until `aviary members` no longer lists it."
            )
        }
    }
}
