import HTTPServer
import Jute
import Node
import Synchronization

/// What one stage of a request leaves for a later one, perhaps on another thread.
struct CallNotes: ~Copyable, Sendable {
    typealias Subject = (subtree: ZnodePath, movedFrom: ZnodePath?, isDryRun: Bool)

    /// Whether the request has looked for the record of its key; see
    /// `OutcomesResource.deferRefusalUntilKeyChecked`.
    let isKeyChecked: Atomic<Bool> = Atomic(false)
    /// For reads: the age of the served state just before it was read; see `StateAge`.
    let age: Mutex<Duration?> = Mutex(nil)
    /// For the audit log: whether an administrator uses another client's session or lock.
    let actsForOwner: Atomic<Bool> = Atomic(false)
    /// What the audit line of a planned change says besides the URL.
    let subject: Mutex<Subject?> = Mutex(nil)
    /// When the request began to wait for other members; nil if it has not.
    let askedAt: Mutex<Uptime?> = Mutex(nil)
    /// The memory for the answer to a transaction.
    let answerMemory: Mutex<AnswerReservation> = Mutex(.nothing)
}
