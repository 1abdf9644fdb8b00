/** Sends requests to whichever node can serve them. */
export class Sender {
    /** @param {Options} options */
    constructor({ endpoints, nodes, token, tokenFile, timeout, onTrouble, credentials, keepOrder, values, ...others }: Options);
    /** The configured addresses. */
    nodes: string[];
    known: KnownNodes;
    /** @private The first one is asked first. */
    private order;
    /** @private That of the list of members which the orders fit. */
    private tag;
    /** @private @type {string[] | null} The order for subscriptions and registrations. */
    private randomOrder;
    /** How many writes of this client the nodes have confirmed. */
    writes: number;
    /** @private Whether a node has accepted a token. A wrong first token must fail at once. */
    private hasTokenWorked;
    /** @private @type {string | null | undefined} */
    private reportedToken;
    tokenFile: string | undefined;
    /** @private */
    private tokenFunction;
    /** @private @type {unknown} */
    private reportedFailure;
    canGetToken: boolean;
    token: string | null;
    values: "text" | "exact";
    timeout: number;
    credentials: RequestCredentials;
    onTrouble: (error: AviaryError) => void;
    /** @private @type {Map<string, () => number>} The time since each node's last good answer. */
    private heard;
    /** @private */
    private semaphore;
    /** @private */
    private keySlots;
    /** @private Subscriptions read at the same moment. Many handshakes at once would all time out. */
    private subscriptionSemaphore;
    /** @private @type {Map<string, AviaryError>} Why a subscription's round has last failed at all nodes. */
    private lastOutage;
    /** @private */
    private hasReportedCrowd;
    /** @private */
    private end;
    /** Is aborted by `close()`. */
    closed: AbortSignal;
    /** @type {Set<{ close(): Promise<void> }>} What `close()` closes too. */
    resources: Set<{
        close(): Promise<void>;
    }>;
    /** The node that is asked first. */
    get node(): string;
    /**
     * Replaces the addresses by one. The dashboard chooses its node itself.
     * @param {string} node
     */
    moveTo(node: string): void;
    close(): Promise<void>;
    /** @param {string} target @param {Request} request @returns {Promise<Answer>} */
    send(target: string, request?: Request): Promise<Answer>;
    /**
     * Sends a write with the idempotency key `text`, and finds out its outcome if that is possible.
     * @private
     * @param {string} target
     * @param {Request} request
     * @param {string} text
     */
    private sendKeyed;
    /**
     * If a node has no room for the wait, waits here instead, and then asks without a wait.
     * @private
     * @param {string} target
     * @param {Request} request Its signal must end with the client.
     */
    private waitOrPoll;
    /**
     * Like `send`, but waits for the end of an outage, and reports it once.
     * @param {string} target
     * @param {Request} request It must be safe to repeat, also with a new key.
     */
    persist(target: string, request: Request): Promise<import("./exchange.js").Answer>;
    /**
     * Makes sure that no copy of a write is applied later.
     * @private
     * @param {Key} key
     * @param {number} timeout
     * @param {Request} write
     * @returns {Promise<AviaryError['outcome']>}
     */
    private cancel;
    /**
     * Repeats rounds, with growing pauses, until the time is over.
     * @private
     * @param {string} target
     * @param {Request} request
     */
    private rounds;
    /**
     * Runs a round in its turn. If another one has found an outage meanwhile, this one fails at once.
     * @private
     * @param {() => Promise<Answer | null>} round
     * @param {AbortSignal} signal
     * @param {Progress} progress
     */
    private amongSubscriptions;
    /**
     * After a 401, repeats a round if there is a new token. `persist` waits a while for that.
     * @private
     * @param {() => Promise<Answer | null>} round
     * @param {Request} request
     * @param {Progress} progress
     * @returns {Promise<Answer | null>}
     */
    private withNewTokens;
    /** @private @param {string | null} refused */
    private tokenAfter;
    /**
     * Asks each address once. Null if none can serve the request now.
     * @private
     * @param {string} target
     * @param {Request} request
     * @param {Progress} progress
     */
    private round;
    /** The nodes in a random order, unless the client keeps the given one. */
    spreadNodes(): string[];
    /** @private @param {Request} request */
    private orderFor;
    /**
     * Takes the request's shortcut. Null if it has none that is valid.
     * @private
     * @param {string} node
     * @param {string} target
     * @param {Request} request
     */
    private askLocally;
    /**
     * Any answer of a node states the retention, also a refusal.
     * @private
     * @param {string} node
     * @param {Key} key
     * @param {number} round
     * @param {AbortSignal} [signal]
     */
    private askRetention;
    /**
     * The outcome of a write to a node that hangs is unknown. So a silent node is checked first.
     * @private
     * @param {string} node
     * @param {number} round
     * @param {Request} write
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
export type Request = import('./exchange.js').Request & import('./exchange.js').Internals;
export type Answer = import('./exchange.js').Answer;
export type Options = {
    /**
     * By default AVIARY_ENDPOINTS, or the node that has served this module.
     */
    nodes?: string | string[] | undefined;
    /**
     * Another name for `nodes`.
     */
    endpoints?: string | string[] | undefined;
    /**
     * By default AVIARY_TOKEN, which may be `@FILE`. A function is called again when its token expires or is refused.
     */
    token?: string | (() => string | Promise<string>) | null | undefined;
    /**
     * A file with the token. A change takes effect with the next request.
     */
    tokenFile?: string | undefined;
    /**
     * How many milliseconds a call may take; 10,000 by default.
     */
    timeout?: number | undefined;
    /**
     * Hears of outages that are waited out; `console.warn` by default.
     */
    onTrouble?: ((error: AviaryError) => void) | undefined;
    /**
     * Subscriptions and registrations begin at the first node too; by default AVIARY_KEEP_ORDER.
     */
    keepOrder?: boolean | undefined;
    /**
     * The default of `values` for documents; by default AVIARY_VALUES, or else `exact`.
     */
    values?: "text" | "exact" | undefined;
    /**
     * `same-origin` lets a browser send its certificate.
     */
    credentials?: RequestCredentials | undefined;
};
/**
 * What the attempts of one call have shown.
 */
export type Progress = {
    round: number;
    remaining: () => number;
    hasTime: () => boolean;
    /**
     * Whether a copy may have changed something.
     */
    isDoubtful: boolean;
    /**
     * That of the last attempt.
     */
    token?: string | null | undefined;
    /**
     * The time since the first 401.
     */
    refusedFor?: (() => number) | undefined;
    /**
     * The last one of each address.
     */
    failures: Map<string, AviaryError>;
};
import { KnownNodes } from "./known-nodes.js";
import { AviaryError } from "./error.js";
