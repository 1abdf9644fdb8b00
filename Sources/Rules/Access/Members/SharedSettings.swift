package import Jute

/// Keeps the settings in the access list current, because new and restored members get them. If the
/// members differ, the narrower access counts.
///
/// - Source: docs/internals/trust.md, "Members".
enum SharedSettings {
    /// These settings are lists of who may reach a node.
    private static let lists: [String] = ["http.cors.origins", "http.hosts"]

    /// `own`, with no more access than any of `others` gives.
    static func narrowed(_ own: [String: String], by others: [[String: String]]) -> [String: String]
    {
        var settings = own
        for other in others {
            if anonymousRole(in: other) < anonymousRole(in: settings) {
                settings["http.anonymous"] = other["http.anonymous"]
            }
            for key in lists {
                let (mine, theirs) = (items(settings[key]), items(other[key]))
                let both =
                    mine.contains("*")
                    ? theirs : mine.filter { theirs.contains($0) || theirs.contains("*") }
                if both != mine { settings[key] = both.isEmpty ? nil : both.joined(separator: ",") }
            }
        }
        return settings
    }

    private static func anonymousRole(in settings: [String: String]) -> Role {
        items(settings["http.anonymous"]).first.flatMap { Role(rawValue: $0.lowercased()) } ?? .none
    }

    private static func items(_ list: String?) -> [String] {
        (list ?? "").split { $0 == "," || $0 == "\"" || $0 == "'" || $0.isWhitespace }.map(
            String.init)
    }
}

extension AccessList {
    /// Stores the settings that a member runs with. `present` are the numbers of all members.
    package mutating func update(
        settings own: [String: String], ofKey key: String, among present: Set<PeerID>
    ) {
        guard let id = members.record(of: key)?.id, members.record(of: key)?.settings != own else {
            return
        }
        members.set(settings: own, ofKey: key, among: present)
        // A member of 0.8 stores nothing, and may still have the earlier settings.
        let others = present.subtracting([id]).map { id in
            members.records.last { $0.id == id }?.settings ?? settings
        }
        settings = SharedSettings.narrowed(own, by: others)
    }
}
