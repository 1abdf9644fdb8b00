/**
 * One stream that wakes all subscriptions of a client. Each then reads what it needs from its own
 * position. So a slow or refused one holds up no other, and a ring too many does no harm.
 */
export class Bell {
    /** @param {import('./sender.js').Sender} sender */
    constructor(sender: import('./sender.js').Sender);
    /** @private */
    private sender;
    /** @private @type {Set<{ path: string, ring: (zxid: string) => void }>} */
    private listeners;
    /** @private */
    private stream;
    /** @private Whether the stream has not rung yet, and whether it must start again after that. */
    private start;
    /**
     * Yields at once, and whenever the subtree may have changed: the zxid of the change, or ''.
     * @param {string} path
     * @param {AbortSignal} [signal]
     * @returns {AsyncGenerator<string>}
     */
    changes(path: string, signal?: AbortSignal | undefined): AsyncGenerator<string>;
    /** Opens the stream anew, at the node that the sender prefers now. */
    restart(): undefined;
    /** @private @param {string} zxid @param {string} [changed] Without it, all are woken. */
    private ring;
    /** @private @param {AbortSignal} signal */
    private listen;
}
