import AviaryKit
import Foundation

/// Speaks of flags and commands where a node speaks of HTTP.
struct CommandErrorWording: ErrorWording {
    // A call's rule asks for the advice, and must not look at the machine.
    private let hasService: Bool = access("/etc/aviary/aviary.cfg", F_OK) == 0
    private let isRoot: Bool = geteuid() == 0

    func explanation(of problem: ProblemDocument) -> String {
        switch (problem.knownCode, problem.stat?.version) {
        case (.notEmpty, _) where problem.text.hasSuffix("pruning."):
            problem.text.replacing("pruning", with: "--prune")
        case (.notEmpty, _): "The znode has children; -r deletes them too."
        case (.noParent, _): problem.text.replacing("?parents=true", with: "--parents")
        case (.preconditionFailed, let version?): "The znode exists with the version \(version)."
        case (.nameExists, _):
            problem.text.replacing("replace its token", with: "add --replace for a new token")
        case (.historyGone, _):
            problem.text.replacing("the zxid in oldest", with: problem.oldest ?? "a later zxid")
        case (.unauthenticated, _) where problem.check == nil:
            problem.text + " Use `aviary login`, --cert, --token TOKEN or --token @FILE."
                + (problem.text.contains("admin-token")
                    ? ""
                    : " The administrator's token is in the file admin-token, in the node's data directory.")
                + " For an ACL with passwords, use --user."
        case _ where !problem.hiddenParts.isEmpty:
            "\(problem.text) Hidden: \(shortList(problem.hiddenParts.map { oneLine(Array($0.utf8)) }))."
        default: problem.text
        }
    }

    func advice(for request: Request, hasReachedNode: Bool) -> String {
        guard hasReachedNode else {
            let start =
                hasService
                ? "try \(isRoot ? "" : "`sudo aviary status` and ")`systemctl status aviary`."
                : "start some with `aviary local` or `aviary serve`."
            return "Name the right nodes with --endpoints or AVIARY_ENDPOINTS, or " + start
        }
        if request.target == "/v1/cluster" { return "The logs of the nodes may say why." }
        return "`aviary status` says why."
    }
}
