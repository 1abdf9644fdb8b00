/**
 * @param {import('./coordination.js').Client} client
 * @param {string} path
 * @param {unknown} value
 * @param {import('./coordination.js').Options & { acl?: import('./exchange.js').ACL }} options
 * @returns {Promise<Registration>}
 */
export function register(client: import('./coordination.js').Client, path: string, value: unknown, { acl, sessionTimeout, signal, ...others }: import('./coordination.js').Options & {
    acl?: import('./exchange.js').ACL;
}): Promise<Registration>;
export type Registration = {
    /**
     * Changes the value, also for later sessions. It waits
     * through an outage, and fails with a node's refusal or with `closed`.
     */
    set: (value: string | Uint8Array) => Promise<void>;
    /**
     * Removes the znode. If no node answers, it expires.
     */
    close: () => Promise<void>;
};
