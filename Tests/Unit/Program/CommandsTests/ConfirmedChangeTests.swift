import AviaryKit
import Testing

@testable import Commands

@Suite struct ConfirmedChangeTests {
    @Test(arguments: [
        ("", true, ConfirmedChange.Flags.Next.ask), ("yes", true, .apply), ("json", true, .ask),
        ("dry yes", true, .stop), ("yes", false, .stop), ("json", false, .apply),
        ("dry json", false, .stop),
    ])
    func `what follows a preview`(flags: String, differs: Bool, next: ConfirmedChange.Flags.Next) {
        let flags = ConfirmedChange.Flags(
            isDryRun: flags.contains("dry"), isAgreed: flags.contains("yes"),
            asJSON: flags.contains("json"))
        #expect(flags.next(changesAnything: differs) == next)
    }

    @Test func `a write never goes without its condition`() throws {
        typealias Approval = ConfirmedChange.Approval
        var preview = AviaryAnswer(headers: [("ETag", "d")], body: Array(#"{"plan":"p"}"#.utf8))
        #expect(
            try [Approval.tag, .plan, .none].map { try $0.tag(of: preview) } == ["d", "p", nil])
        preview.body = Array("{}".utf8)
        #expect(try Approval.plan.tag(of: preview) == "d")
        preview.headers = []
        for approval in [Approval.tag, .plan] {
            #expect(throws: AviaryError.self) { try approval.tag(of: preview) }
        }
    }
}
