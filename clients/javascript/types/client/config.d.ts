/**
 * A document that is followed in the background.
 * @template T
 */
export class Config<T> {
    /**
     * @param {import('./coordination.js').Client} client
     * @param {import('./json.js').Documents} documents
     * @param {string} path
     * @param {Options<T>} options
     */
    constructor({ sender, bell }: import('./coordination.js').Client, documents: import('./json.js').Documents, path: string, { default: fallback, values, fill, decode, cache, signal, ...others }: Options<T>);
    /** The last good value. It stays the same object until the document changes. */
    value: T;
    /** Whether a quorum has confirmed the value within 30 s, and no outage was noticed since. */
    current: boolean;
    /** @private Whether the last read has given a good value. */
    private isGood;
    /** @private The time since the last confirmation. It also grows while the program is paused. */
    private age;
    /** @private @type {{ name: string | null, zxid: string } | null} The ensemble, and the last state from it. */
    private ensemble;
    /** @private */
    private sender;
    /** @private */
    private documents;
    /** @private */
    private source;
    /** @private The JSON behind `value`; empty for the default. */
    private shown;
    /** @private Whether `shown` is a node's text, which can be compared with the next one as it is. */
    private showsText;
    /** @private @type {'starting' | 'stale' | 'confirmed'} */
    private phase;
    /** @private @type {Cache | undefined} */
    private cache;
    /** @private @type {Set<(value: T) => unknown>} */
    private callbacks;
    /** @private */
    private end;
    /** @private Is aborted when `loaded` has its result; after a failure, with the error. */
    private loading;
    /**
     * Calls back after each change of `value`. It needs no `this`, so it fits `useSyncExternalStore`.
     * @param {(value: T) => unknown} callback Its errors go to `onTrouble`.
     * @returns {() => void} Ends the calls.
     */
    onChange: (callback: (value: T) => unknown) => () => void;
    /** @private */
    private running;
    /**
     * Waits for the first good document: a quorum's, or in an outage a node's or the cache's.
     * @param {{ timeout?: number } | number} options The timeout in milliseconds. By default, there is no limit.
     * @returns {Promise<T>} The value.
     * @throws {AviaryError} `unauthenticated`, `forbidden`, `certificate`, `closed`, or `unavailable` after the timeout.
     */
    loaded(options?: number | {
        timeout?: number | undefined;
    }): Promise<T>;
    /**
     * Stops following. The value stays.
     * @returns {Promise<void>}
     */
    close(): Promise<void>;
    /** @private @param {import('./bell.js').Bell} bell @param {string} [file] */
    private run;
    /** @private @param {import('./bell.js').Bell} bell */
    private follow;
    /** @private */
    private startStale;
    /** @private @param {{ content: PatchedText, zxid: string }} answer @param {string[]} [nodes] @returns {Promise<State>} */
    private stateOf;
    /**
     * The ensemble's name. It is read once for each epoch. A lower zxid also hints at another ensemble.
     * @private
     * @param {string} zxid
     * @param {string[]} [nodes]
     * @returns {Promise<string | null>}
     */
    private ensembleAt;
    /** @private @param {State} state @param {'stale' | 'confirmed'} phase @returns Whether the state is good. */
    private adopt;
    /** @private @param {State} state @returns Whether the decoder accepts it. */
    private accept;
    /** @private @param {any} document */
    private decoded;
    /** @private @param {T} value @param {string} json */
    private show;
    /** @private */
    private announce;
    /** @private @param {AviaryError} error */
    private fail;
    /** @private @param {string} code @param {string} message */
    private warn;
}
export type State = import('./cache.js').State;
export type Options<T> = {
    default?: T | undefined;
    values?: "text" | "exact" | undefined;
    decode?: ((document: any) => T) | undefined;
    cache?: string | undefined;
    fill?: boolean | undefined;
    signal?: AbortSignal | undefined;
};
