// Pauses and abort signals.

/**
 * Waits, but not beyond the abort of the signal.
 * @param {number} ms
 * @param {AbortSignal} [signal]
 * @returns {Promise<void>}
 */
export function sleep(ms, signal) {
  return new Promise(resolve => {
    const end = () => {
      clearTimeout(timer)
      signal?.removeEventListener('abort', end)
      resolve()
    }
    const timer = setTimeout(end, signal?.aborted ? 0 : ms)
    signal?.addEventListener('abort', end)
  })
}

/**
 * A controller that each of these signals aborts. Abort it in the end, so that they forget it.
 * @param {(AbortSignal | undefined)[]} signals
 */
export function following(...signals) {
  const own = new AbortController()
  for (const signal of signals) {
    const abort = () => own.abort(signal?.reason)
    if (signal?.aborted) abort()
    if (own.signal.aborted) break
    signal?.addEventListener('abort', abort)
    own.signal.addEventListener('abort', () => signal?.removeEventListener('abort', abort))
  }
  return own
}

/** Counts milliseconds. One clock stops while the machine sleeps, and the other can be set back. */
export function stopwatch() {
  const [steady, wall] = [performance.now(), Date.now()]
  return () => Math.max(performance.now() - steady, Date.now() - wall)
}
