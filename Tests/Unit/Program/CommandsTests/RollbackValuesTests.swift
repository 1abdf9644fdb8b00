import Testing

@testable import Commands

@Test func `a rollback's preview shows where two values differ`() {
    let long = String(repeating: "x", count: 100)
    let cut = "…\(long.prefix(15))"
    #expect(RollbackValues.describe(from: "", to: long) == "\"\" -> \(long.prefix(60))…")
    #expect(RollbackValues.describe(from: long + "1", to: long + "2") == "\(cut)1 -> \(cut)2")
}
