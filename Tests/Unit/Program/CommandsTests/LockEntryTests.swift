import JSON
import Jute
import Testing

@testable import Commands

@Suite struct LockEntryTests {
    private static let entries = [
        "3308e9c1__lock__0000000004", "3308e9c1__rlock__0000000005",
        "_c_0d5b7e0e-1111-2222-3333-444444444444-latch-0000000000",
    ]

    private func document(_ json: String) throws -> Document {
        try Document(json: Array(json.utf8))
    }

    @Test(
        arguments: entries,
        [
            (#"{"a":"1"}"#, #"{"a":"1",ENTRY}"#),
            (#"{"job":""}"#, #"{"job":{ENTRY}}"#),
            (#"{"job":"own"}"#, #"{"job":{".":"own",ENTRY}}"#),
            (#"{"jobs":{"a":"","b":""}}"#, #"{"jobs":{"a":{ENTRY},"b":""}}"#),
            (#"{"job":{"last-run":"7"}}"#, #"{"job":{"last-run":"7",ENTRY}}"#),
        ])
    func `taking a lock changes no variable`(entry: String, state: (free: String, held: String))
        throws
    {
        let free = try document(state.free)
        let held = try document(
            state.held.replacing("ENTRY", with: #""\#(entry)":{"/base64":"/w=="}"#))
        #expect(held.withoutLockEntries == free)
    }

    @Test func `a name that only resembles an entry stays`() throws {
        let similar = try document(#"{"a__lock__1":"x","door-lock-0000000001":"y"}"#)
        #expect(similar.withoutLockEntries == similar)
    }

    @Test(arguments: [
        (#"{"db":{"host":"b"},"old":"secret"}"#, " (changed: db/host)"),
        (#"{"db":{"host":"a"},"job":""}"#, " (changed: job, old)"),
        (#"{"a":"","b":"","c":"","d":"","e":""}"#, " (changed: a, b, c, d, db/host and 2 more)"),
    ])
    func `a restart names the keys that have changed`(new: String, text: String) throws {
        func values(_ json: String) throws -> Rollout.Values {
            .init(state: DocumentState(document: try document(json), zxid: ""), variables: [:])
        }
        let old = try values(#"{"db":{"host":"a"},"old":"secret"}"#)
        #expect(try values(new).changes(since: old) == text)
    }
}
