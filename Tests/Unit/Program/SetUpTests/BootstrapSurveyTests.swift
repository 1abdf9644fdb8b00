import Jute
import Testing

@testable import Access
@testable import SetUp

@Suite struct BootstrapSurveyTests {
    /// Each word is a node: `silent`, or a state, perhaps with `:ZXID` or `:other`. The first node decides.
    private func survey(_ words: String) throws -> BootstrapSurvey {
        let bootstrapStatuses = words.split(separator: " ").map { word in
            let parts = word.split(separator: ":").map(String.init)
            return BootstrapStatus.State(rawValue: parts[0]).map {
                BootstrapStatus(
                    $0, zxid: Zxid(rawValue: parts.last.flatMap { Int64($0) } ?? 0),
                    declaration: parts.last == "other" ? "other" : "same")
            }
        }
        var others: [String: BootstrapSurvey.Answer] = [:]
        for (number, bootstrapStatus) in zip(2..., bootstrapStatuses.dropFirst()) {
            others["n\(number)"] =
                bootstrapStatus.map { .bootstrapStatus($0) } ?? .silence("n\(number) is down")
        }
        return BootstrapSurvey(
            ownHost: "n1", own: try #require(bootstrapStatuses[0]), others: others)
    }

    @Test func `only nodes that are all empty found an ensemble`() throws {
        let others = [
            "empty", "empty:other", "silent", "waiting", "waiting:5", "leaderless", "restoring",
            "serving:5",
        ]
        for own in ["empty", "waiting", "waiting:5"] {
            for words in others.flatMap({ second in others.map { "\(own) \(second) \($0)" } }) {
                #expect(
                    try (survey(words).step == .found) == (words == "empty empty empty"), "\(words)"
                )
            }
        }
    }

    @Test func `a node with another CA stops a founding and a restore`() throws {
        let own = try survey("empty").own
        let mixed = BootstrapSurvey(
            ownHost: "n1", own: own, others: ["n2": .bootstrapStatus(own), "n3": .otherAuthority])
        let objection = try #require(mixed.objectionToRestore(hasNamedSource: true))
        #expect(mixed.step == .wait(objection))
    }

    @Test func `a node with backups joins the serving nodes`() throws {
        #expect(try survey("waiting:9 silent serving:5").step == .join(through: ["n3"]))
    }

    @Test(
        arguments: [
            ("leaderless:9 waiting:5 waiting:5", false, nil),
            ("waiting:5 waiting:5 silent", false, nil),
            ("waiting:5 leaderless:9 empty", false, "n2 has a newer"),
            ("empty waiting:5 waiting:6", false, "n3 has a newer"),
            ("waiting:5 leaderless:9 empty", true, nil),
            ("leaderless:9 silent silent", true, "most declared"),
            ("leaderless:9 empty silent silent silent", true, "most declared"),
            ("leaderless:9 serving:9 silent", true, "n2 has a leader"),
            ("serving:9 empty empty", true, "n1 has a leader"),
            ("leaderless:9 restoring empty", true, "runs on n2"),
        ] as [(String, Bool, String?)])
    func `a restore needs a lost quorum and the best copy`(
        words: String, isNamed: Bool, expected: String?
    ) throws {
        let objection = try survey(words).objectionToRestore(hasNamedSource: isNamed)
        #expect(expected.map { objection?.contains($0) == true } ?? (objection == nil))
    }
}
