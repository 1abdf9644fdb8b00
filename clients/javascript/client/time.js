// Pauses and abort signals.

/** @type {WeakMap<AbortSignal, Set<() => void>>} Node warns of a signal with many listeners, so all share one. */
const reactions = new WeakMap()

/**
 * A controller and its signal in one, for a single request. An `AbortController` would take longer
 * than the request's other work. It must not reach a program or `fetch`.
 */
class Ending {
  aborted = false
  /** @type {unknown} */
  reason = undefined
  /** @type {Set<() => void>} */
  reactions = new Set()

  get signal() { return this }

  throwIfAborted() { if (this.aborted) throw this.reason }

  /** @param {unknown} reason */
  abort(reason = ended) {
    if (this.aborted) return
    this.aborted = true
    this.reason = reason
    for (const react of this.reactions) react()
  }
}

const ended = new Error('The request has ended.')

/**
 * Calls back when the signal is aborted, or now if it has been.
 * @param {AbortSignal | undefined} signal
 * @param {() => void} react
 * @returns {() => void} Forgets the callback.
 */
export function onAbort(signal, react) {
  if (signal?.aborted) react()
  if (!signal || signal.aborted) return () => {}
  if (signal instanceof Ending) {
    signal.reactions.add(react)
    return () => { signal.reactions.delete(react) }
  }
  const all = reactions.get(signal) ?? new Set()
  if (!reactions.has(signal)) signal.addEventListener('abort', () => all.forEach(each => each()), { once: true })
  reactions.set(signal, all.add(react))
  return () => { all.delete(react) }
}

/** @param {AbortController} controller @param {number} ms @param {unknown} [reason] */
export function abortAfter(controller, ms, reason) {
  // A longer timer would fire at once.
  if (ms >= 2 ** 31) return
  const timer = setTimeout(() => controller.abort(reason), Math.max(0, ms))
  onAbort(controller.signal, () => clearTimeout(timer))
}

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
      forget()
      resolve()
    }
    const timer = setTimeout(end, signal?.aborted ? 0 : ms)
    const forget = onAbort(signal?.aborted ? undefined : signal, end)
  })
}

/**
 * A controller that each of these signals aborts. Abort it in the end, so that they forget it.
 * @param {(AbortSignal | undefined)[]} signals
 */
export const following = (...signals) => follow(new AbortController(), signals)

/**
 * Like `following`, but cheaper. Only this client's own code may get its signal.
 * @param {(AbortSignal | undefined)[]} signals
 */
export const followingCheaply = (...signals) => follow(/** @type {any} */ (new Ending()), signals)

/** @param {AbortController} own @param {(AbortSignal | undefined)[]} signals */
function follow(own, signals) {
  for (const signal of signals) if (signal) onAbort(own.signal, onAbort(signal, () => own.abort(signal.reason)))
  return own
}

/** Counts milliseconds. One clock stops while the machine sleeps, and the other can be set back. */
export function stopwatch() {
  const [steady, wall] = [performance.now(), Date.now()]
  return () => Math.max(performance.now() - steady, Date.now() - wall)
}
