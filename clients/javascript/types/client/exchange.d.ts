/**
 * A path as a part of a URL. A URL would resolve `..`, and so name another znode.
 * @param {string} path
 */
export function escapePath(path: string): string;
/** @param {unknown} value */
export function requireValue(value: unknown): {};
/** @typedef {{ scheme: string, id: string, perms: ('read' | 'write' | 'create' | 'delete' | 'admin')[] }[]} ACL */
/**
 * The body and the headers of a write to `/v1/znodes`.
 * @param {unknown} value
 * @param {ACL} [acl]
 * @returns {{ body: unknown, headers: Record<string, string> }}
 */
export function enveloped(value: unknown, acl?: ACL | undefined): {
    body: unknown;
    headers: Record<string, string>;
};
/** @param {string} node @param {string} target @param {Request & Internals} request @returns {Promise<Answer>} */
export function exchange(node: string, target: string, request: Request & Internals): Promise<Answer>;
/** @typedef {import('./transport.js').Fields} Fields */
/**
 * @typedef {object} Request
 * @property {string} [method]
 * @property {Record<string, unknown>} [query] Null, false and '' are left out. An array repeats a name.
 * @property {Record<string, string | null | undefined>} [headers]
 * @property {unknown} [body] Text, bytes and blobs are sent as they are, and anything else as JSON.
 * @property {AbortSignal} [signal]
 * @property {boolean} [once] Gives a write an idempotency key, so that it can be repeated.
 * @property {boolean} [repeatable] Whether a second copy does no harm. By default, only for GET.
 * @property {number} [timeout] Replaces the client's. With 0, each address is asked once.
 * @property {number} [patience] For how many milliseconds one node may be silent. With it, an attempt may outlast the timeout.
 * @property {(line: any) => void} [onLine] Gets each line of NDJSON as it arrives.
 * @property {RequestCredentials} [credentials]
 */
/**
 * @typedef {object} Internals What only the client itself adds to a request.
 * @property {boolean} [subscribes] Whether it may poll slowly if a node has no room for its wait.
 * @property {number} [firstWait] For how many milliseconds a node may hold the first attempt. Later attempts do not wait.
 * @property {string[]} [nodes] Replaces the client's.
 * @property {boolean} [spreads] Asks the nodes in the client's random order.
 * @property {Shortcut} [shortcut]
 * @property {import('./retries.js').Key} [key] The idempotency key that it sends, cancels or asks about.
 * @property {boolean} [mayUseSlot] With `once`: its headers name no other credentials, so it may use a key again.
 * @property {boolean} [isCleanup] Skips the queue, and is sent also after `close()`.
 * @property {() => void} [onAttempt] Is called before each copy is sent.
 * @property {() => void} [onRefusedToken] Is called before the wait for a new token.
 * @property {(headers: Fields) => void} [onHeaders]
 * @property {(status: number, headers: Fields) => void} [onHead] Is called for each answer of a node.
 * @property {boolean} [wantsBytes] A success has `bytes`, and no `text`.
 * @property {(error: AviaryError) => unknown} [onOutage] Is awaited after each round without an answer.
 */
/**
 * @typedef {{ status: number, headers: Fields, text: string, bytes: Uint8Array | null, json: any, tag: string, zxid: string, node: string }} Answer
 */
/**
 * @typedef {object} Shortcut Lets a linearizable read do without the leader, at the node that has answered the last one.
 * @property {string} node
 * @property {string} zxid
 * @property {number} writes How many of the client's writes that state certainly includes.
 */
export const patchType: "application/merge-patch+json";
export function isRaw(body: unknown): boolean;
export type ACL = {
    scheme: string;
    id: string;
    perms: ('read' | 'write' | 'create' | 'delete' | 'admin')[];
}[];
export type Fields = import('./transport.js').Fields;
export type Request = {
    method?: string | undefined;
    /**
     * Null, false and '' are left out. An array repeats a name.
     */
    query?: Record<string, unknown> | undefined;
    headers?: Record<string, string | null | undefined> | undefined;
    /**
     * Text, bytes and blobs are sent as they are, and anything else as JSON.
     */
    body?: unknown;
    signal?: AbortSignal | undefined;
    /**
     * Gives a write an idempotency key, so that it can be repeated.
     */
    once?: boolean | undefined;
    /**
     * Whether a second copy does no harm. By default, only for GET.
     */
    repeatable?: boolean | undefined;
    /**
     * Replaces the client's. With 0, each address is asked once.
     */
    timeout?: number | undefined;
    /**
     * For how many milliseconds one node may be silent. With it, an attempt may outlast the timeout.
     */
    patience?: number | undefined;
    /**
     * Gets each line of NDJSON as it arrives.
     */
    onLine?: ((line: any) => void) | undefined;
    credentials?: RequestCredentials | undefined;
};
/**
 * What only the client itself adds to a request.
 */
export type Internals = {
    /**
     * Whether it may poll slowly if a node has no room for its wait.
     */
    subscribes?: boolean | undefined;
    /**
     * For how many milliseconds a node may hold the first attempt. Later attempts do not wait.
     */
    firstWait?: number | undefined;
    /**
     * Replaces the client's.
     */
    nodes?: string[] | undefined;
    /**
     * Asks the nodes in the client's random order.
     */
    spreads?: boolean | undefined;
    shortcut?: Shortcut | undefined;
    /**
     * The idempotency key that it sends, cancels or asks about.
     */
    key?: import("./retries.js").Key | undefined;
    /**
     * With `once`: its headers name no other credentials, so it may use a key again.
     */
    mayUseSlot?: boolean | undefined;
    /**
     * Skips the queue, and is sent also after `close()`.
     */
    isCleanup?: boolean | undefined;
    /**
     * Is called before each copy is sent.
     */
    onAttempt?: (() => void) | undefined;
    /**
     * Is called before the wait for a new token.
     */
    onRefusedToken?: (() => void) | undefined;
    onHeaders?: ((headers: Fields) => void) | undefined;
    /**
     * Is called for each answer of a node.
     */
    onHead?: ((status: number, headers: Fields) => void) | undefined;
    /**
     * A success has `bytes`, and no `text`.
     */
    wantsBytes?: boolean | undefined;
    /**
     * Is awaited after each round without an answer.
     */
    onOutage?: ((error: AviaryError) => unknown) | undefined;
};
export type Answer = {
    status: number;
    headers: Fields;
    text: string;
    bytes: Uint8Array | null;
    json: any;
    tag: string;
    zxid: string;
    node: string;
};
/**
 * Lets a linearizable read do without the leader, at the node that has answered the last one.
 */
export type Shortcut = {
    node: string;
    zxid: string;
    /**
     * How many of the client's writes that state certainly includes.
     */
    writes: number;
};
import { AviaryError } from "./error.js";
