import AviaryKit

extension Task {
    /// Cancels the task, and waits for its end for at most `limit`.
    func stop(within limit: Duration) async {
        cancel()
        let (ends, end) = AsyncStream.makeStream(of: Void.self)
        let timer = Task<Void, Never> {
            _ = await pause(limit)
            end.finish()
        }
        Task<Void, Never> {
            _ = await result
            timer.cancel()
        }
        for await _ in ends {}
    }
}
