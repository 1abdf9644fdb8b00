/// How long one attempt at one address may take.
struct AttemptTimeout: Equatable {
    /// For how long the node may be silent.
    let attemptTimeout: Duration
    /// When the node should give up. It does so before the client, and can then say that nothing
    /// has changed.
    let nodeTimeout: Duration?

    /// `left` is nil if the attempt must not be cut short. `timeout` is that of the client.
    init(
        _ request: Request, round: Int, left: Duration?, timeout: Duration,
        key: IdempotencyKeyExpiry.Status? = nil
    ) {
        let isLarge = request.body.count > 64 << 10
        // A node answers a write within its own deadline, which is 10 s by default.
        var usual: Duration =
            request.isRepeatable ? .seconds((isLarge ? 6 : 2) + 4 * round) : timeout + .seconds(5)
        if request.isRepeatable, let key {
            usual = min(usual, key.maxAttemptDuration)
        }
        let wanted = request.patience ?? usual
        let left = left.map { max($0, .milliseconds(10)) }
        if request.key != nil {
            // The extra second is a part of the time for learning the outcome. A deadline includes it.
            let extra: Duration = request.deadline == nil ? .seconds(1) : .zero
            attemptTimeout = min(wanted, (left ?? wanted) + extra)
            // A node must not hold a copy until the key's record is deleted.
            let keyTime = max(key?.left ?? usual, .milliseconds(10))
            nodeTimeout = min(left ?? timeout, usual - .seconds(1), keyTime)
        } else {
            attemptTimeout = min(wanted, left ?? wanted)
            let isPlainRead = request.method == .GET && request.patience == nil
            nodeTimeout =
                isPlainRead
                ? min(timeout, max(attemptTimeout / 2, attemptTimeout - .seconds(1))) : nil
        }
    }
}
