/**
 * @typedef {{ czxid: string, mzxid: string, pzxid: string, ctime: number, mtime: number, version: number,
 *   cversion: number, aversion: number, dataLength: number, numChildren: number, mode: string,
 *   ephemeralOwner: string | null, ttlMs: number | null }} Stat
 */
/** @typedef {{ path: string, text?: string, bytes: Uint8Array, stat: Stat, tag: string }} Znode */
/** @typedef {{ zxid: string, path?: string, stat?: Stat, results?: { op: string, path: string }[] }} Written */
/**
 * @typedef {{ op: 'check' | 'create' | 'set' | 'put' | 'delete', path: string, text?: string, base64?: string,
 *   version?: number, ifMatch?: string, parents?: boolean, sequential?: boolean, mode?: string, ttl?: string,
 *   acl?: ACL }} Operation
 */
/**
 * @typedef {{ zxid: string, type: 'created' | 'changed' | 'deleted' | 'children' | 'acl', path: string,
 *   text?: string, base64?: string, stat?: Stat, forgotten?: boolean }} Event
 */
/** @typedef {{ local?: boolean, signal?: AbortSignal }} Reading `local` needs no quorum, but may be a moment old. */
/** @typedef {{ ifMatch?: string, fence?: string, session?: Session, acl?: ACL, signal?: AbortSignal }} Writing */
/** @typedef {import('./client/exchange.js').ACL} ACL */
/** @typedef {{ values?: 'text' | 'json' | 'exact' }} Form With `json`, numbers, booleans and arrays are not strings. With `exact` on the write and the read, every value keeps its type. */
/** @typedef {import('./client/coordination.js').Lock} Lock */
/** @typedef {import('./client/coordination.js').Options} Holding */
/** @typedef {import('./client/exchange.js').Request} Request */
export class Aviary {
    /** @param {import('./client/sender.js').Options} [options] */
    constructor(options?: import("./client/sender.js").Options | undefined);
    sender: Sender;
    bell: Bell;
    /**
     * Any request of the HTTP interface, such as `/v1/cluster`.
     * @param {string} target
     * @param {Request} [request]
     */
    request(target: string, request?: import("./client/exchange.js").Request | undefined): Promise<import("./client/exchange.js").Answer>;
    /**
     * Null if the znode does not exist.
     * @param {string} path
     * @param {Reading} [options]
     * @returns {Promise<Znode | null>}
     */
    get(path: string, options?: Reading | undefined): Promise<Znode | null>;
    /**
     * All names, sorted; none if the znode does not exist.
     * @param {string} path
     * @param {Reading} [options]
     */
    children(path: string, options?: Reading | undefined): Promise<string[]>;
    /**
     * Creates or replaces a znode, and creates its parents. With a session, it is ephemeral.
     * @param {string} path
     * @param {string | Uint8Array} value
     * @param {Writing} [options]
     */
    set(path: string, value: string | Uint8Array, options?: Writing | undefined): Promise<Written>;
    /**
     * Like `set`, but fails with `node-exists`. `sequential` appends a number to the name.
     * @param {string} path
     * @param {string | Uint8Array} value
     * @param {Writing & { sequential?: boolean }} [options]
     */
    create(path: string, value?: string | Uint8Array, options?: (Writing & {
        sequential?: boolean | undefined;
    }) | undefined): Promise<Written>;
    /** @param {string} path @param {Writing & { recursive?: boolean }} [options] */
    delete(path: string, options?: (Writing & {
        recursive?: boolean | undefined;
    }) | undefined): Promise<Written>;
    /**
     * Applies all operations, or none.
     * @param {Operation[]} operations
     * @param {Writing} [options]
     */
    transaction(operations: Operation[], options?: Writing | undefined): Promise<Written>;
    /**
     * A subtree as one object; null if it does not exist.
     * @param {string} path
     * @param {Reading & Form} [options]
     * @returns {Promise<{ value: any, tag: string, zxid: string } | null>}
     */
    getDocument(path: string, options?: (Reading & Form) | undefined): Promise<{
        value: any;
        tag: string;
        zxid: string;
    } | null>;
    /**
     * Replaces a subtree. To delete znodes, it needs `ifMatch`.
     * @param {string} path
     * @param {object} value
     * @param {Writing & Form} [options]
     */
    putDocument(path: string, value: object, options?: (Writing & Form) | undefined): Promise<Written>;
    /**
     * Merges changes into a subtree; null deletes.
     * @param {string} path
     * @param {object} changes
     * @param {Writing & Form} [options]
     */
    patchDocument(path: string, changes: object, options?: (Writing & Form) | undefined): Promise<Written>;
    /**
     * A document now and after each change, and null while it does not exist. It never goes back.
     * @param {string} path
     * @param {Form & { signal?: AbortSignal }} options
     * @returns {AsyncGenerator<any>}
     */
    live(path: string, { values, signal }?: Form & {
        signal?: AbortSignal;
    }): AsyncGenerator<any>;
    /**
     * Every change after the zxid `since`, or after the loop has begun, once and in order. Fails with
     * `cursor-expired` if the history no longer has the next one.
     * @param {string} path
     * @param {{ since?: string, scope?: 'node' | 'children' | 'subtree', signal?: AbortSignal }} options
     * @returns {AsyncGenerator<Event>}
     */
    events(path: string, { since, scope, signal }?: {
        since?: string;
        scope?: 'node' | 'children' | 'subtree';
        signal?: AbortSignal;
    }): AsyncGenerator<Event>;
    /** @param {{ timeout?: number }} options */
    session({ timeout }?: {
        timeout?: number;
    }): Promise<Session>;
    /**
     * Waits for a lock, does the work, and releases the lock. Fails with `lock-lost` if it was lost
     * meanwhile. The signal ends the wait; with `queue: false`, it fails with `held` instead of waiting.
     * @template T
     * @param {string} path
     * @param {(lock: Lock) => T | Promise<T>} work
     * @param {Holding & { shared?: boolean, queue?: boolean, value?: string }} options
     */
    lock<T>(path: string, work: (lock: Lock) => T | Promise<T>, { shared, queue, value, ...options }?: import("./client/coordination.js").Options & {
        shared?: boolean | undefined;
        queue?: boolean | undefined;
        value?: string | undefined;
    }): Promise<T>;
    /**
     * Like `lock`, for an election.
     * @template T
     * @param {string} path
     * @param {string} value
     * @param {(lock: Lock) => T | Promise<T>} work
     * @param {Holding} [options]
     */
    elect<T_1>(path: string, value: string, work: (lock: Lock) => T_1 | Promise<T_1>, options?: import("./client/coordination.js").Options | undefined): Promise<T_1>;
    /**
     * The value of an election's leader.
     * @param {string} path
     * @param {Reading} [options]
     * @returns {Promise<string | null>}
     */
    leader(path: string, options?: Reading | undefined): Promise<string | null>;
    /**
     * Keeps an ephemeral znode until `close()`, and creates it again after an expiry.
     * @param {string} path
     * @param {string | Uint8Array} value
     * @param {Holding & { acl?: ACL }} [options]
     */
    register(path: string, value?: string | Uint8Array, options?: (import("./client/coordination.js").Options & {
        acl?: import("./client/exchange.js").ACL | undefined;
    }) | undefined): Promise<{
        close(): Promise<void>;
    }>;
    /** @private @param {string} resource @param {string} path @param {Reading} options */
    private read;
    /** @private @param {string} method @param {string} target @param {unknown} body @param {Writing} options @returns {Promise<Written>} */
    private write;
}
export type Stat = {
    czxid: string;
    mzxid: string;
    pzxid: string;
    ctime: number;
    mtime: number;
    version: number;
    cversion: number;
    aversion: number;
    dataLength: number;
    numChildren: number;
    mode: string;
    ephemeralOwner: string | null;
    ttlMs: number | null;
};
export type Znode = {
    path: string;
    text?: string;
    bytes: Uint8Array;
    stat: Stat;
    tag: string;
};
export type Written = {
    zxid: string;
    path?: string;
    stat?: Stat;
    results?: {
        op: string;
        path: string;
    }[];
};
export type Operation = {
    op: 'check' | 'create' | 'set' | 'put' | 'delete';
    path: string;
    text?: string;
    base64?: string;
    version?: number;
    ifMatch?: string;
    parents?: boolean;
    sequential?: boolean;
    mode?: string;
    ttl?: string;
    acl?: {
        scheme: string;
        id: string;
        perms: ("read" | "write" | "create" | "delete" | "admin")[];
    }[];
};
export type Event = {
    zxid: string;
    type: 'created' | 'changed' | 'deleted' | 'children' | 'acl';
    path: string;
    text?: string;
    base64?: string;
    stat?: Stat;
    forgotten?: boolean;
};
/**
 * `local` needs no quorum, but may be a moment old.
 */
export type Reading = {
    local?: boolean;
    signal?: AbortSignal;
};
export type Writing = {
    ifMatch?: string;
    fence?: string;
    session?: Session;
    acl?: {
        scheme: string;
        id: string;
        perms: ("read" | "write" | "create" | "delete" | "admin")[];
    }[];
    signal?: AbortSignal;
};
export type ACL = import('./client/exchange.js').ACL;
/**
 * With `json`, numbers, booleans and arrays are not strings. With `exact` on the write and the read, every value keeps its type.
 */
export type Form = {
    values?: 'text' | 'json' | 'exact';
};
export type Lock = import('./client/coordination.js').Lock;
export type Holding = import('./client/coordination.js').Options;
export type Request = import('./client/exchange.js').Request;
import { AviaryError } from "./client/error.js";
import { sleep } from "./client/time.js";
import { Sender } from "./client/sender.js";
import { Bell } from "./client/bell.js";
import { Session } from "./client/session.js";
export { AviaryError, sleep };
