/**
 * One stream that wakes all subscriptions of a client. Each then reads what it needs from its own
 * position. So a slow or refused one holds up no other, and a ring too many does no harm.
 */
export class Bell {
    /** @param {import('./sender.js').Sender} sender */
    constructor(sender: import('./sender.js').Sender);
    /** @private */
    private sender;
    /** @private @type {Set<{ path: string, isNew: boolean, ring: (zxid: string) => void }>} */
    private listeners;
    /** @private */
    private stream;
    /** @private Is aborted when the listeners change. */
    private selection;
    /** @private @type {Bell | undefined} Has the paths that do not fit into this stream's URL. */
    private overflow;
    /** @private The time since the last complete stream from a node with a leader was requested. */
    private age;
    /**
     * All changes of a path that are older than this stopwatch have been rung.
     * @param {string} path
     * @returns {() => number}
     */
    ageFor(path: string): () => number;
    /**
     * Yields at once, and whenever the subtree may have changed: the zxid of the change, or ''.
     * @param {string} path
     * @param {AbortSignal} [signal]
     * @returns {AsyncGenerator<string>}
     */
    changes(path: string, signal?: AbortSignal | undefined): AsyncGenerator<string>;
    /** @private @param {string} path @returns {Bell} */
    private withRoomFor;
    /** @private @param {string} path @param {AbortSignal} [signal] @returns {AsyncGenerator<string>} */
    private rings;
    /** Opens the stream anew, at the node that the sender prefers now. */
    restart(): void;
    /** @private @param {string} zxid @param {string} [changed] Without it, all are woken. */
    private ring;
    /** @private */
    private paths;
    /** @private @param {AbortSignal} signal */
    private listen;
    /**
     * Rings for the changes after a cursor, until the answer ends or the listeners change.
     * @private
     * @param {string} since
     * @param {AbortSignal} signal
     * @returns The next cursor.
     */
    private follow;
}
