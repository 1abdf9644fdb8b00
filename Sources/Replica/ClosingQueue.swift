import DequeModule
package import Jute
package import ZnodeTree

/// The sessions that the leader is going to close. Closing a session with 100,000 ephemerals keeps
/// the node's thread busy for a second, and thousands of sessions may end at the same time. So the
/// leader closes only some of them at a time, and the thread does other work in between.
package struct ClosingQueue {
    private var waiting: Deque<RequestPreparer.Input> = []
    private let ephemeralsAtOnce: Int
    /// How many more ephemerals may be deleted before the next `refill`; negative after a session
    /// with many ephemerals was closed.
    private var room: Int

    /// - Parameter ephemeralsAtOnce: How many ephemerals may be deleted between two calls of
    ///   `refill`.
    package init(ephemeralsAtOnce: Int) {
        self.ephemeralsAtOnce = ephemeralsAtOnce
        room = ephemeralsAtOnce
    }

    package mutating func append(_ closing: RequestPreparer.Input) { waiting.append(closing) }

    package mutating func refill() { room = min(room + ephemeralsAtOnce, ephemeralsAtOnce) }

    /// Returns the next request to close a session; nil if there is none, or if it must wait until
    /// `refill` is called.
    package mutating func next(
        countingEphemerals count: (SessionID) -> Int
    ) -> RequestPreparer.Input? {
        guard room > 0, let closing = waiting.popFirst() else { return nil }
        // The session itself is about as much work as two ephemerals.
        room -= 2 + count(closing.session)
        return closing
    }
}
