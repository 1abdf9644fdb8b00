import History
import Testing

@testable import Edits

struct OverwriteTests {
    /// One letter for each action: change, delete, create, create with the folder, create with the top.
    /// `h` stops for a hand, and `p` for a program.
    @Test(
        arguments: [
            (.deployment, "-----", "-----", "-----"),
            (.changedByHand, "hhhh-", "-----", "-----"),
            (.revertedByHand, "-----", "-----", "-----"),
            (.createdByHand, "-h---", "-----", "-----"),
            (.program, "ppp--", "-----", "ppp--"),
            (.passing, "ppppp", "ppppp", "ppppp"),
        ] as [(Overwrite.Ending, String, String, String)])
    func `the table decides by a key's last writers`(
        ending: Overwrite.Ending, deployment: String, replacement: String, restoration: String
    ) {
        let rows = Overwrite.allCases.map { overwrite in
            Overwrite.Action.allCases.map {
                overwrite.victim(of: $0, after: ending)?.rawValue.prefix(1) ?? "-"
            }.joined()
        }
        #expect(rows == [deployment, replacement, restoration])
    }
}
