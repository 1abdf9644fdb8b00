/**
 * @template T
 * @param {Client} client
 * @param {'locks' | 'elections'} kind
 * @param {string} path
 * @param {{ mode?: string, queue?: boolean, value?: string }} body
 * @param {Options & { wait?: number }} options
 * @param {(lock: Lock) => T | Promise<T>} work
 * @returns {Promise<T>}
 */
export function hold<T>(client: Client, kind: 'locks' | 'elections', path: string, body: {
    mode?: string;
    queue?: boolean;
    value?: string;
}, { sessionTimeout, signal, wait, ...others }: Options & {
    wait?: number;
}, work: (lock: Lock) => T | Promise<T>): Promise<T>;
export type Client = {
    sender: import('./sender.js').Sender;
    bell: import('./bell.js').Bell;
    idle: import('./idle-sessions.js').IdleSessions;
};
export type Options = {
    sessionTimeout?: number;
    signal?: AbortSignal;
};
export type Lock = {
    /**
     * True only if no other client can have got the lock by an expiry.
     */
    held: boolean;
    /**
     * Is aborted when the lock is lost or could expire soon, and when the call is cancelled.
     */
    signal: AbortSignal;
    /**
     * Lets a write succeed only while the lock is held.
     */
    fence: string;
    /**
     * Is higher for each new holder.
     */
    zxid: string;
};
