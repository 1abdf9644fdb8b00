import HeapModule
package import Jute
package import ZnodeTree

/// The sessions that the leader is going to close. Closing a session with 100,000 ephemerals keeps
/// the node's thread busy for a second, and thousands of sessions may end at the same time. So the
/// leader closes only some of them at a time, and the thread does other work in between.
///
/// The session with the fewest ephemerals comes first. Otherwise the lock of a dead client would
/// not be free until all large sessions before it are closed.
package struct ClosingQueue {
    private struct Closing: Comparable {
        var request: RequestPreparer.Input
        var ephemerals: Int
        /// Keeps sessions of equal size in the order of their arrival.
        var number: Int

        static func < (left: Self, right: Self) -> Bool {
            (left.ephemerals, left.number) < (right.ephemerals, right.number)
        }

        static func == (left: Self, right: Self) -> Bool { left.number == right.number }
    }

    private var waiting = Heap<Closing>()
    private var arrivals = 0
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

    package mutating func append(_ request: RequestPreparer.Input, ephemerals: Int) {
        arrivals += 1
        waiting.insert(Closing(request: request, ephemerals: ephemerals, number: arrivals))
    }

    package mutating func refill() { room = min(room + ephemeralsAtOnce, ephemeralsAtOnce) }

    /// Returns the next request to close a session; nil if there is none, or if it must wait until
    /// `refill` is called. The ephemerals are counted again, because some may have been on their
    /// way when the request arrived.
    package mutating func next(
        countingEphemerals count: (SessionID) -> Int
    ) -> RequestPreparer.Input? {
        guard room > 0, let request = waiting.popMin()?.request else { return nil }
        // The session itself is about as much work as two ephemerals.
        room -= 2 + count(request.session)
        return request
    }
}
