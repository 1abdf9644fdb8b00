/**
 * Where and when a session is renewed: at two nodes in turn, so that the failure of one leaves an
 * open connection. Source: docs/internals/calls.md, "Renewing a session".
 */
export class RenewalPlan {
    /**
     * @param {string[]} nodes
     * @param {string} opener The node that has opened the session.
     * @param {number} timeout
     * @param {import('./known-nodes.js').KnownNodes} known
     */
    constructor(nodes: string[], opener: string, timeout: number, known: import('./known-nodes.js').KnownNodes);
    /** @private */
    private known;
    /** @private That of the list of members which `nodes` fits. */
    private tag;
    /** @private The next node comes first. */
    private nodes;
    /** @private */
    private timeout;
    /** @private */
    private lastGood;
    /** @private The attempts since the last confirmation. */
    private attempts;
    /** @private Those of them that have failed within their head start. */
    private failures;
    /**
     * The next attempt. After its `headStart` without an answer, another one begins beside it.
     * @param {number} age The time since the last confirmed renewal was sent.
     */
    next(age: number): {
        node: string;
        patience: number;
        headStart: number;
    };
    /** @param {string} node */
    confirmed(node: string): void;
    pauseAfterFailure(): number;
    /**
     * Whether an error ends the session. A token may be valid at only one node.
     * @param {string} code
     * @param {string} node
     * @param {number} age
     * @param {boolean} canGetToken
     */
    isFinal(code: string, node: string, age: number, canGetToken: boolean): boolean;
}
