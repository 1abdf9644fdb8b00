import Dispatch
package import Jute
import Synchronization
package import Zab

/// Renews the sessions of clients that have a request in progress or an open stream.
///
/// The timeout of such a session begins with the last TCP packet from the client, not with the
/// renewal. So a client that has disappeared does not keep its locks.
package final class SessionRenewer: Sendable {
    /// The time since the last TCP packet from the client; nil if the request is over.
    package typealias Silence = @Sendable () -> Duration?

    private struct State {
        var uses: [Int: (session: SessionID, silence: Silence)] = [:]
        var nextNumber = 0
        var isRenewalDue = false
    }

    private let state = Mutex(State())
    private let queue = DispatchQueue(label: "aviary.renewals", qos: .userInitiated)
    private let interval: DispatchTimeInterval
    private let renew: @Sendable ([SessionID: Duration]) -> Void

    /// - Parameters:
    ///   - tickTime: Half of the shortest timeout of a session.
    ///   - renew: Gets the sessions in use, with the time since the last TCP packet from their
    ///     clients.
    package init(
        tickTime: Milliseconds = 2_000,
        renew: @escaping @Sendable ([SessionID: Duration]) -> Void
    ) {
        interval = .milliseconds(Int(min(1_000, max(10, tickTime / 2))))
        self.renew = renew
    }

    /// Starts to renew a session.
    ///
    /// - Returns: An object that keeps the session alive until the object is released. Nil if there
    ///   is no session.
    package func begin(_ session: SessionID?, silence: @escaping Silence) -> SessionUse? {
        guard let session else { return nil }
        let number = state.withLock { state in
            state.nextNumber += 1
            state.uses[state.nextNumber] = (session, silence)
            scheduleRenewal(&state)
            return state.nextNumber
        }
        return SessionUse(number: number, uses: self)
    }

    fileprivate func end(_ number: Int) {
        // `withLock` returns the closure `silence`, so that the closure is released outside the
        // lock. Its release can run other code.
        _ = state.withLock { $0.uses.removeValue(forKey: number) }
    }

    private func scheduleRenewal(_ state: inout State) {
        guard !state.isRenewalDue, !state.uses.isEmpty else { return }
        state.isRenewalDue = true
        queue.asyncAfter(deadline: .now() + interval) { [weak self] in self?.renewAll() }
    }

    private func renewAll() {
        let uses = state.withLock { state in
            state.isRenewalDue = false
            scheduleRenewal(&state)
            return Array(state.uses.values)
        }
        let silences = uses.compactMap { use in use.silence().map { (use.session, $0) } }
        let sessions = Dictionary(silences, uniquingKeysWith: min)
        if !sessions.isEmpty { renew(sessions) }
    }
}

/// Keeps a session alive until this object is released.
package final class SessionUse: Sendable {
    private let number: Int
    private let uses: SessionRenewer

    fileprivate init(number: Int, uses: SessionRenewer) {
        self.number = number
        self.uses = uses
    }

    deinit { uses.end(number) }
}
