package import AviaryKit
import Foundation
import Jute
import Text

extension AviaryError.Kind {
    /// The numbers are high, so that they rarely collide with the status of a command that runs
    /// under a lock.
    var exitStatus: Int32 {
        switch self {
        case .usage: 64
        case .conflict: 65
        case .notFound: 66
        case .unavailable: 69
        case .other: 70
        case .outcomeUnknown: 74
        case .lockBusy: 75
        case .lockLost: 76
        case .denied: 77
        }
    }
}

extension AviaryError {
    static let help = """
        EXIT STATUS:
          0   done
          1   `diff`: a difference; `status`, `recovery`: something needs attention
          64  wrong arguments
          65  conflict: the znode exists, has children, or has another version
          66  the znode does not exist
          69  no node could serve the request; nothing was changed
              `status`: there is no leader
          70  another error
          74  the write may or may not have happened
          75  another client holds the lock
          76  the lock was lost
          77  missing or wrong credentials
          127 the command cannot be started
          128+N the signal N has ended the command, such as 143 for SIGTERM
        """

    /// As in a shell.
    static let cannotRunStatus: Int32 = 127

    var exitStatus: Int32 { knownCode == .cannotRun ? Self.cannotRunStatus : kind.exitStatus }

    /// Whether a request may succeed later without any help.
    package var mayPass: Bool { kind == .unavailable || knownCode == .wouldLoseQuorum }

    /// The same failure, with one more line.
    func adding(advice: String) -> AviaryError {
        AviaryError(kind, code: code, "\(description)\n\(advice)", outcome: outcome)
    }

    /// For a rollback or an import that a hidden part of its subtree has stopped.
    func advisingExcept(below top: ZnodePath) -> AviaryError {
        let parts = hiddenParts.filter { ZnodePath($0) != top }
        if parts.isEmpty { return self }
        let options = parts.map { "--except " + $0.quotedForShell }.joined(separator: " ")
        return adding(advice: "To change the rest, add \(options)")
    }

    /// Prints this failure, and ends the program.
    package func exit() -> Never {
        printNotice(description)
        Foundation.exit(exitStatus)
    }
}
