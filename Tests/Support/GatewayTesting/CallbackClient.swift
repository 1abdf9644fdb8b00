package import HTTPServer
import Pipeline

/// A client in this process. It never disconnects.
package struct CallbackClient: HTTPClientHandle {
    private let callback: @Sendable (HTTPResponse) -> Void

    /// - Parameter callback: Gets an answer that was not ready immediately.
    package init(_ callback: @escaping @Sendable (HTTPResponse) -> Void) {
        self.callback = callback
    }

    package func reply(_ response: HTTPResponse) { callback(response) }
    package func reserveAnswer(bytes: Int) -> AnswerReservation? { .nothing }
    package func onGone(_ action: @escaping @Sendable () -> Void) {}
    package var hasLeft: Bool { false }
    package var peerSilence: Duration? { .zero }
}
