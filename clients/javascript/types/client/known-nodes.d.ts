/** The configured nodes, and the members that these have named. */
export class KnownNodes {
    /**
     * @param {string[]} nodes
     * @param {{ isVerified: boolean, maySendHeaders: boolean }} platform In a browser, a header would need a preflight.
     */
    constructor(nodes: string[], { isVerified, maySendHeaders }: {
        isVerified: boolean;
        maySendHeaders: boolean;
    });
    configured: string[];
    tag: string;
    /** @type {string | null} */
    ensemble: string | null;
    /** @private */
    private isVerified;
    /** @private */
    private maySendHeaders;
    /** @private @type {string[]} */
    private learned;
    /** @private @type {string[] | null} The configured nodes that the list lacks; null before the first list. */
    private departed;
    /** @private @type {Map<string, string>} The nodes that have refused `ensemble`, each with the name of its own. */
    private strangers;
    /** @private @type {Set<string>} */
    private reported;
    get all(): string[];
    /** @param {string} node */
    rank(node: string): number;
    /**
     * Sorts by rank, and keeps the order within each rank.
     * @param {string[]} order
     */
    ranked(order: string[]): string[];
    /**
     * Fits an order to a new list. Its first node stays first, unless it has left.
     * @param {string[]} order
     */
    arranged(order: string[]): string[];
    /** @param {string} node @param {string} target */
    mayAsk(node: string, target: string): boolean;
    /** @param {string} node */
    headers(node: string): {
        'Aviary-Members': string | null;
        'Aviary-Ensemble': string | null;
    };
    /**
     * Takes in a node's answer.
     * @param {string} node
     * @param {number} status
     * @param {Pick<Headers, 'get'>} headers
     * @returns {{ code: string, message: string }[]} Warnings.
     */
    note(node: string, status: number, headers: Pick<Headers, 'get'>): {
        code: string;
        message: string;
    }[];
    /**
     * Each node was asked, and none has served the request.
     * @param {boolean} hasMetMember Whether a node has answered that is no stranger.
     */
    noteFailedRound(hasMetMember: boolean): void;
    /** @private @param {string} node */
    private trusts;
    /** @private @param {string[]} nodes */
    private namesAt;
    /** @private @param {string[]} nodes */
    private followMajority;
    /** @private @param {string} name */
    private follow;
    /**
     * Returns the configured nodes that have left since the last list.
     * @private
     * @param {string} members
     */
    private believe;
}
