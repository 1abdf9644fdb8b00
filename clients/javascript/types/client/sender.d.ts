/** Sends requests to whichever node can serve them. */
export class Sender {
    /** @param {Options} options */
    constructor({ nodes, token, timeout, onTrouble, credentials }: Options);
    nodes: string[];
    /** The node that is asked first. */
    node: string;
    token: string | null;
    timeout: number;
    credentials: RequestCredentials;
    onTrouble: (error: AviaryError) => void;
    /** @private @type {Map<string, () => number>} The time since each node's last good answer. */
    private heard;
    /** @param {string} target @param {Request} request @returns {Promise<Answer>} */
    send(target: string, request?: Request): Promise<Answer>;
    /**
     * Like `send`, but waits for the end of an outage.
     * @param {string} target
     * @param {Request} request
     */
    persist(target: string, request: Request): Promise<import("./exchange.js").Answer>;
    /**
     * Makes sure that no copy of a write is applied later.
     * @private
     * @param {string} key
     * @returns {Promise<AviaryError['outcome']>}
     */
    private cancel;
    /**
     * Asks the nodes in turn.
     * @private
     * @param {string} target
     * @param {Request} request
     */
    private rounds;
    /**
     * The outcome of a write to a node that hangs is unknown. So a silent node is checked first.
     * @private
     * @param {string} node
     * @param {number} round
     * @param {AbortSignal} [signal]
     */
    private probe;
    /** @private @param {string} node @param {string} target @param {Request} request */
    private ask;
    /**
     * Prefers the next node to this one.
     * @param {string} node
     */
    leave(node: string): void;
}
export type Request = import('./exchange.js').Request;
export type Answer = import('./exchange.js').Answer;
export type Options = {
    /**
     * By default AVIARY_ENDPOINTS, or the node that has served this module.
     */
    nodes?: string | string[] | undefined;
    /**
     * By default AVIARY_TOKEN.
     */
    token?: string | null | undefined;
    /**
     * For how many milliseconds a request looks for a node; 10,000 by default.
     */
    timeout?: number | undefined;
    /**
     * Hears of outages that are waited out; `console.warn` by default.
     */
    onTrouble?: ((error: AviaryError) => void) | undefined;
    /**
     * `same-origin` lets a browser send its certificate.
     */
    credentials?: RequestCredentials | undefined;
};
import { AviaryError } from "./error.js";
