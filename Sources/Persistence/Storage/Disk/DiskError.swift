/// A file operation that failed.
package struct DiskError: Error, Equatable, Sendable {
    package enum Reason: Equatable, Sendable {
        case notFound, alreadyExists, notADirectory, noSpace, notPermitted, inputOutput
        /// Another process holds the lock.
        case locked
        /// An earlier sync of this open file failed.
        case poisoned
        /// The simulated machine has no power.
        case powerLoss
        case other(number: Int32, text: String)
    }

    package enum Operation: String, Sendable {
        case makeDirectory = "make the directory"
        case restrict = "set the permissions of"
        case list, examine, open, read, write, resize, sync, rename, remove
        case syncDirectory = "sync the directory"
        case lock
    }

    package var reason: Reason
    package var operation: Operation
    package var path: String

    package init(reason: Reason, operation: Operation, path: String) {
        self.reason = reason
        self.operation = operation
        self.path = path
    }
}

extension DiskError: CustomStringConvertible {
    package var description: String { "cannot \(operation.rawValue) \(path): \(reason)" }
}

extension DiskError.Reason: CustomStringConvertible {
    package var description: String {
        switch self {
        case .notFound: "no such file or directory"
        case .alreadyExists: "it exists already"
        case .notADirectory: "not a directory"
        case .noSpace: "no space left on the disk"
        case .notPermitted: "not permitted"
        case .inputOutput: "input/output error"
        case .locked: "another process has locked it"
        case .poisoned: "an earlier sync of this file failed"
        case .powerLoss: "the machine has no power"
        case .other(let number, let text): "\(text) (errno \(number))"
        }
    }
}
