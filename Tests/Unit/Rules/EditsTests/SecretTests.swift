import APITypes
import JSON
import Jute
import Replica
import TestSupport
import Testing
import ZnodeTree

@testable import Edits

@Suite struct SecretTests {
    @Test func `a rollback that was prepared before a mark is refused after it`() throws {
        var planning = Planning()
        try planning.write(#"{"pw":"hunter2"}"#)
        let rollback = TreeChange(
            path: "/app", target: planning.tree, moment: planning.tree.lastApplied, forgotten: .zero
        )
        try planning.write(#"{"pw":"new"}"#)
        #expect(problem { try rollback.plan(planning.basis) } == nil)
        let folder = Operation.create(CreateOperation(path: "/aviary", data: []))
        let mark = ForgottenValues.operations(toForget: "/app", in: planning.tree)
        try planning.commit(
            PlannedWrite([folder] + mark).write, as: [Identity(scheme: "super", id: "")])
        #expect(problem { try rollback.plan(planning.basis) } == .contended)
    }
}
