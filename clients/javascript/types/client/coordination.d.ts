/**
 * @template T
 * @param {Client} client
 * @param {'locks' | 'elections'} kind
 * @param {string} path
 * @param {object} body
 * @param {Options} options
 * @param {(lock: Lock) => T | Promise<T>} work
 * @returns {Promise<T>}
 */
export function hold<T>(client: Client, kind: 'locks' | 'elections', path: string, body: object, options: Options, work: (lock: Lock) => T | Promise<T>): Promise<T>;
/** @param {Client} client @param {string} path @param {unknown} value @param {Options & { acl?: import('./exchange.js').ACL }} options */
export function register(client: Client, path: string, value: unknown, options: Options & {
    acl?: import('./exchange.js').ACL;
}): Promise<{
    close(): Promise<void>;
}>;
export type Client = {
    sender: import('./sender.js').Sender;
    bell: import('./bell.js').Bell;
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
     * Is aborted when the lock is lost, or could expire soon.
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
