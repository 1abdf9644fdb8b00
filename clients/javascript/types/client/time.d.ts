/**
 * Calls back when the signal is aborted, or now if it has been.
 * @param {AbortSignal | undefined} signal
 * @param {() => void} react
 * @returns {() => void} Forgets the callback.
 */
export function onAbort(signal: AbortSignal | undefined, react: () => void): () => void;
/** @param {AbortController} controller @param {number} ms @param {unknown} [reason] */
export function abortAfter(controller: AbortController, ms: number, reason?: unknown): void;
/**
 * Waits, but not beyond the abort of the signal.
 * @param {number} ms
 * @param {AbortSignal} [signal]
 * @returns {Promise<void>}
 */
export function sleep(ms: number, signal?: AbortSignal | undefined): Promise<void>;
/** Counts milliseconds. One clock stops while the machine sleeps, and the other can be set back. */
export function stopwatch(): () => number;
export function following(...signals: (AbortSignal | undefined)[]): AbortController;
export function followingCheaply(...signals: (AbortSignal | undefined)[]): AbortController;
