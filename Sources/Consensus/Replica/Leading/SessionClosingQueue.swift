import DequeModule
package import Jute
package import ZnodeTree

/// The sessions that the leader is going to close. Closing a session with 100,000 ephemerals keeps
/// the node's thread busy for a second, and thousands of sessions may end at the same time. So the
/// leader closes only some of them at a time, and the thread does other work in between.
///
/// Small sessions have their own queue. Otherwise the lock of a dead client would not be free until
/// all large sessions before it are closed.
package struct SessionClosingQueue {
    private struct Queue {
        var waiting: Deque<RequestPreparer.Input> = []
        /// How many more ephemerals may be deleted before the next `refillBudget`; negative after a
        /// session with many ephemerals was closed.
        var capacity: Int

        mutating func next(_ count: (SessionID) -> Int) -> RequestPreparer.Input? {
            guard capacity > 0, let closing = waiting.popFirst() else { return nil }
            // The session itself is about as much work as two ephemerals.
            capacity -= 2 + count(closing.session)
            return closing
        }
    }

    private static let maxEphemeralsOfSmall = 10

    private var small: Queue
    private var large: Queue
    private var sessions: Set<SessionID> = []
    private let ephemeralsAtOnce: Int

    /// - Parameter ephemeralsAtOnce: How many ephemerals each queue may delete between two calls of
    ///   `refillBudget`.
    package init(ephemeralsAtOnce: Int) {
        self.ephemeralsAtOnce = ephemeralsAtOnce
        small = Queue(capacity: ephemeralsAtOnce)
        large = small
    }

    package func contains(_ session: SessionID) -> Bool { sessions.contains(session) }

    /// - Precondition: The session is not in the queue yet.
    package mutating func append(_ closing: RequestPreparer.Input, ephemerals: Int) {
        var closing = closing
        // They can be long, and the end of a session needs no permission.
        closing.identities = []
        sessions.insert(closing.session)
        if ephemerals <= Self.maxEphemeralsOfSmall {
            small.waiting.append(closing)
        } else {
            large.waiting.append(closing)
        }
    }

    package mutating func refillBudget(onlySmall: Bool = false) {
        small.capacity = min(small.capacity, 0) + ephemeralsAtOnce
        if !onlySmall { large.capacity = min(large.capacity, 0) + ephemeralsAtOnce }
    }

    /// Returns the next request to close a session; nil if there is none, or if it must wait until
    /// `refillBudget` is called. The ephemerals are counted again, because some may have been on their
    /// way when the request arrived.
    package mutating func next(
        countingEphemerals count: (SessionID) -> Int
    ) -> RequestPreparer.Input? {
        while let first = small.waiting.first, count(first.session) > Self.maxEphemeralsOfSmall {
            large.waiting.append(small.waiting.removeFirst())
        }
        guard let closing = small.next(count) ?? large.next(count) else { return nil }
        sessions.remove(closing.session)
        return closing
    }
}
