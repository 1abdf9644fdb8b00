/** Limits how many requests run at once. The others wait in order. */
export class Semaphore {
    /** @param {number} count */
    constructor(count: number);
    /** @private */
    private free;
    /** @private @type {Set<() => void>} */
    private queue;
    /** Whether `use` would begin at once. */
    get hasRoom(): boolean;
    /** @template T @param {AbortSignal} signal Ends the wait. @param {() => Promise<T>} work */
    use<T>(signal: AbortSignal, work: () => Promise<T>): Promise<T>;
    /** @private @param {AbortSignal} signal @returns {Promise<void>} */
    private turn;
}
