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

extension Task where Failure == Never {
    /// The result; nil after `limit`, or if the caller is cancelled. The task goes on in both cases.
    func value(within limit: Duration) async -> Success? {
        let (results, result) = AsyncStream.makeStream(of: Success.self)
        let timer = Task<Void, Never> { if await pause(limit) { result.finish() } }
        defer { timer.cancel() }
        Task<Void, Never> { result.yield(await value) }
        return await results.first { _ in true }
    }
}
