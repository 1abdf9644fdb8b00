/** @typedef {import('./client/znode.js').Stat} Stat */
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
/** @typedef {{ values?: 'text' | 'exact' }} Form With `exact`, every value keeps its type. `text` is a view with strings, only for reading. */
/** @typedef {import('./client/coordination.js').Lock} Lock */
/** @typedef {import('./client/coordination.js').Options} Holding */
/** @typedef {import('./client/exchange.js').Request} Request */
/**
 * A client of one ensemble. Besides the errors that it names, each call can fail with an `AviaryError` whose code is
 * `unavailable`, `unauthenticated`, `forbidden`, `certificate`, `origin`, `bad-path` or `closed`, or with the reason of its signal.
 */
export class Aviary {
    /**
     * Sends nothing yet.
     * @param {import('./client/sender.js').Options | string | string[]} [options] Or only the nodes.
     * @throws {TypeError | AviaryError} For a malformed address or token.
     */
    constructor(options?: string | string[] | import("./client/sender.js").Options | undefined);
    sender: Sender;
    bell: Bell;
    idle: IdleSessions;
    /** @private */
    private documents;
    /**
     * Ends all requests, subscriptions, registrations and sessions. Locks are lost.
     * @returns {Promise<void>} Within 3 s, and without an error.
     */
    close(): Promise<void>;
    /**
     * Follows a document in the background, and keeps its last good value.
     * @template [T=any]
     * @param {string} path
     * @param {import('./client/config.js').Options<T>} options `default` is the value until there is a document. `decode`
     *   makes the value, and throws to refuse a document. `cache` names a file for a start without nodes.
     * @returns {Config<T>} At once.
     * @throws {AviaryError} Only `bad-path`.
     */
    config<T = any>(path: string, options?: import("./client/config.js").Options<T>): Config<T>;
    /**
     * Any request of the HTTP interface, such as `/v1/cluster`.
     * @param {string} target
     * @param {Request} [request]
     * @returns The node's answer.
     * @throws {AviaryError} The node's problem.
     */
    request(target: string, request?: import("./client/exchange.js").Request | undefined): Promise<{
        status: number;
        headers: Headers;
        text: string;
        json: any;
        tag: string;
        zxid: string;
        node: string;
    }>;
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
     * @returns {Promise<string[]>}
     */
    children(path: string, options?: Reading | undefined): Promise<string[]>;
    /**
     * Creates or replaces a znode, and creates its parents. With a session, it is ephemeral.
     * @param {string} path
     * @param {string | Uint8Array} value
     * @param {Writing} [options]
     * @returns {Promise<Written>}
     * @throws {AviaryError} `precondition-failed`, `fence-lost` or `too-large`.
     */
    set(path: string, value: string | Uint8Array, options?: Writing | undefined): Promise<Written>;
    /**
     * Like `set`, but fails with `node-exists`. `sequential` appends a number to the name.
     * @param {string} path
     * @param {string | Uint8Array} value
     * @param {Writing & { sequential?: boolean }} [options]
     * @returns {Promise<Written>} Its `path` has the final name.
     * @throws {AviaryError} `node-exists`, `fence-lost` or `too-large`.
     */
    create(path: string, value?: string | Uint8Array, options?: (Writing & {
        sequential?: boolean | undefined;
    }) | undefined): Promise<Written>;
    /**
     * Deletes a znode, or with `recursive` a subtree.
     * @param {string} path
     * @param {Writing & { recursive?: boolean }} [options]
     * @returns {Promise<Written>}
     * @throws {AviaryError} `no-node`, `not-empty`, `precondition-failed` or `fence-lost`.
     */
    delete(path: string, options?: (Writing & {
        recursive?: boolean | undefined;
    }) | undefined): Promise<Written>;
    /**
     * Applies all operations, or none.
     * @param {Operation[]} operations
     * @param {Writing} [options]
     * @returns {Promise<Written>} With one of `results` for each operation.
     * @throws {AviaryError} The problem of the operation that has failed.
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
     * @returns {Promise<Written>}
     * @throws {AviaryError} `precondition-failed` or `fence-lost`; a `TypeError` for what JSON cannot hold.
     */
    putDocument(path: string, value: object, options?: (Writing & Form) | undefined): Promise<Written>;
    /**
     * Merges changes into a subtree; null deletes.
     * @param {string} path
     * @param {object} changes
     * @param {Writing & Form} [options]
     * @returns {Promise<Written>}
     * @throws {AviaryError} `precondition-failed` or `fence-lost`; a `TypeError` for what JSON cannot hold.
     */
    patchDocument(path: string, changes: object, options?: (Writing & Form) | undefined): Promise<Written>;
    /**
     * Changes a value with compare-and-set, and starts again after a conflict.
     * @param {string} path
     * @param {(old: Znode | null) => string | Uint8Array | Promise<string | Uint8Array>} change Gets null for a missing znode.
     * @param {{ fence?: string, signal?: AbortSignal }} options
     * @returns {Promise<Written>}
     * @throws The error of `change` or of `set`.
     */
    update(path: string, change: (old: Znode | null) => string | Uint8Array | Promise<string | Uint8Array>, options?: {
        fence?: string;
        signal?: AbortSignal;
    }): Promise<Written>;
    /**
     * Like `update`, for a document. Members that the result lacks are deleted.
     * @param {string} path
     * @param {(document: any) => object | Promise<object>} change Gets null for a missing document.
     * @param {Form & { fence?: string, signal?: AbortSignal }} options
     * @returns {Promise<Written>}
     * @throws The error of `change` or of `putDocument`.
     */
    updateDocument(path: string, change: (document: any) => object | Promise<object>, options?: Form & {
        fence?: string;
        signal?: AbortSignal;
    }): Promise<Written>;
    /**
     * A document now and after each change, and null while it does not exist. It never goes back.
     * @param {string} path
     * @param {Form & { signal?: AbortSignal }} options
     * @returns {AsyncGenerator<any>}
     */
    live(path: string, { values, signal, ...others }?: Form & {
        signal?: AbortSignal;
    }): AsyncGenerator<any>;
    /**
     * Every change after the zxid `since`, or after the loop has begun, once and in order. Fails with
     * `cursor-expired` if the history no longer has the next one.
     * @param {string} path
     * @param {{ since?: string, scope?: 'node' | 'children' | 'subtree', signal?: AbortSignal }} options
     * @returns {AsyncGenerator<Event>}
     */
    events(path: string, { since, scope, signal, ...others }?: {
        since?: string;
        scope?: 'node' | 'children' | 'subtree';
        signal?: AbortSignal;
    }): AsyncGenerator<Event>;
    /**
     * Opens a session, which owns ephemeral znodes and renews itself.
     * @param {{ timeout?: number, signal?: AbortSignal }} options The session's timeout is 20 s by default. The signal closes it.
     * @returns {Promise<Session>}
     */
    session({ timeout, signal, ...others }?: {
        timeout?: number;
        signal?: AbortSignal;
    }): Promise<Session>;
    /**
     * Waits for a lock, does the work, and releases the lock. `wait` limits the wait, and `queue: false` asks only once.
     * The signal ends the wait, or aborts `lock.signal`.
     * @template T
     * @param {string} path
     * @param {(lock: Lock) => T | Promise<T>} work
     * @param {Holding & { shared?: boolean, queue?: boolean, value?: string, wait?: number }} options
     * @returns {Promise<T>} The result of the work.
     * @throws {AviaryError} `held` after the wait, or `lock-lost` with the work's error as its `cause`.
     */
    lock<T_1>(path: string, work: (lock: Lock) => T_1 | Promise<T_1>, { shared, queue, value, ...options }?: import("./client/coordination.js").Options & {
        shared?: boolean | undefined;
        queue?: boolean | undefined;
        value?: string | undefined;
        wait?: number | undefined;
    }): Promise<T_1>;
    /**
     * Like `lock`, for an election.
     * @template T
     * @param {string} path
     * @param {string} value
     * @param {(lock: Lock) => T | Promise<T>} work
     * @param {Holding & { wait?: number }} [options]
     * @returns {Promise<T>} The result of the work.
     * @throws {AviaryError} `held` after the wait, or `lock-lost` with the work's error as its `cause`.
     */
    elect<T_2>(path: string, value: string, work: (lock: Lock) => T_2 | Promise<T_2>, options?: (import("./client/coordination.js").Options & {
        wait?: number | undefined;
    }) | undefined): Promise<T_2>;
    /**
     * The value of an election's leader.
     * @param {string} path
     * @param {Reading} [options]
     * @returns {Promise<string | null>}
     */
    leader(path: string, options?: Reading | undefined): Promise<string | null>;
    /**
     * The value of an election's leader, now and after each change.
     * @param {string} path
     * @param {{ signal?: AbortSignal }} options
     * @returns {AsyncGenerator<string | null>} Null while there is no leader.
     */
    leaders(path: string, { signal, ...others }?: {
        signal?: AbortSignal;
    }): AsyncGenerator<string | null>;
    /**
     * Keeps an ephemeral znode until `close()`, and creates it again after an expiry.
     * @param {string} path
     * @param {string | Uint8Array} value
     * @param {Holding & { acl?: ACL }} [options]
     * @returns The registration, once the znode exists. It waits through an outage.
     * @throws {AviaryError} As `set` does.
     */
    register(path: string, value?: string | Uint8Array, options?: (import("./client/coordination.js").Options & {
        acl?: import("./client/exchange.js").ACL | undefined;
    }) | undefined): Promise<import("./client/registration.js").Registration>;
    /** @private @param {string} resource @param {string} path @param {Reading} options */
    private read;
    /** @private @param {string} method @param {string} path @param {object} value @param {Writing & Form} options */
    private writeDocument;
    /**
     * A value that was read as text would lose its type.
     * @private
     * @param {Form} options
     */
    private formOfWrite;
    /** @private @param {string} method @param {string} target @param {unknown} body @param {Writing} options @returns {Promise<Written>} */
    private write;
}
export type Stat = import('./client/znode.js').Stat;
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
        perms: ("delete" | "read" | "write" | "create" | "admin")[];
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
        perms: ("delete" | "read" | "write" | "create" | "admin")[];
    }[];
    signal?: AbortSignal;
};
export type ACL = import('./client/exchange.js').ACL;
/**
 * With `exact`, every value keeps its type. `text` is a view with strings, only for reading.
 */
export type Form = {
    values?: 'text' | 'exact';
};
export type Lock = import('./client/coordination.js').Lock;
export type Holding = import('./client/coordination.js').Options;
export type Request = import('./client/exchange.js').Request;
import { AviaryError } from "./client/error.js";
import { LongNumber } from "./client/json.js";
import { sleep } from "./client/time.js";
import { Sender } from "./client/sender.js";
import { Bell } from "./client/bell.js";
import { IdleSessions } from "./client/idle-sessions.js";
import { Config } from "./client/config.js";
import { Session } from "./client/session.js";
export { AviaryError, LongNumber, sleep };
