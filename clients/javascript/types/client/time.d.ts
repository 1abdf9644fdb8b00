/**
 * Waits, but not beyond the abort of the signal.
 * @param {number} ms
 * @param {AbortSignal} [signal]
 * @returns {Promise<void>}
 */
export function sleep(ms: number, signal?: AbortSignal | undefined): Promise<void>;
/**
 * A controller that each of these signals aborts. Abort it in the end, so that they forget it.
 * @param {(AbortSignal | undefined)[]} signals
 */
export function following(...signals: (AbortSignal | undefined)[]): AbortController;
/** Counts milliseconds. One clock stops while the machine sleeps, and the other can be set back. */
export function stopwatch(): () => number;
