import AviaryKit
import Foundation
import Synchronization

/// One step of long work, and how far it has come.
struct ProgressStep: Equatable, Sendable {
    var title: String
    var done: Int = 0
    /// Nil if the amount of work is unknown.
    var total: Int?
    /// The work that follows when `done` reaches `total`, and has no measure of its own.
    var nextTitle: String?

    /// `uploading [###...] 10% 3 s`.
    func line(elapsed: Duration) -> String {
        let time = "\(elapsed.components.seconds) s"
        guard let total else { return "\(title) \(time)" }
        // A full bar would tell that the work is over.
        guard done < total else { return "\(nextTitle ?? title) \(time)" }
        let filled = String(repeating: "#", count: 30 * done / total)
        let bar = filled.padding(toLength: 30, withPad: ".", startingAt: 0)
        return "\(title) [\(bar)] \(100 * done / total)% \(time)"
    }
}

/// Shows the progress of long work on standard error, if that is a terminal.
final class ProgressBar: Sendable {
    private let state: Mutex<(step: ProgressStep, isOver: Bool)>

    /// See `ProgressStep` for the parameters.
    init(_ title: String, total: Int? = nil, then nextTitle: String? = nil) {
        let step = ProgressStep(title: title, total: total, nextTitle: nextTitle)
        state = Mutex((step, isatty(STDERR_FILENO) != 1))
        let start = ContinuousClock.now
        Task {
            while await pause(.milliseconds(200)), draw(elapsed: .now - start) {}
        }
    }

    func advance(by count: Int, total: Int? = nil) {
        state.withLock { state in
            state.step.done += count
            state.step.total = total ?? state.step.total
        }
    }

    func replaceStep(with step: ProgressStep) { state.withLock { $0.step = step } }

    /// Removes the bar.
    func end() {
        state.withLock { state in
            if !exchange(&state.isOver, with: true) { show("") }
        }
    }

    private func draw(elapsed: Duration) -> Bool {
        state.withLock { state in
            if !state.isOver { show(state.step.line(elapsed: elapsed)) }
            return !state.isOver
        }
    }

    private func show(_ line: String) {
        _ = writeAll(Array("\r\u{1B}[K\(line)".utf8), to: STDERR_FILENO)
    }
}

/// Shows on a terminal for how long some work has been running.
func withProgress<Result>(_ title: String, _ work: () async throws(AviaryError) -> Result)
    async throws(AviaryError) -> Result
{
    let progress = ProgressBar(title)
    defer { progress.end() }
    return try await work()
}

/// Like `withProgress`, for work that blocks its thread.
package func withElapsedTime<Result, Failure: Error>(
    _ title: String, _ work: () throws(Failure) -> Result
) throws(Failure) -> Result {
    let progress = ProgressBar(title)
    defer { progress.end() }
    return try work()
}
