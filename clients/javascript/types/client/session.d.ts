/** Owns ephemeral znodes. It renews itself until it is closed. */
export class Session {
    /** @param {Sender} sender @param {number} timeout @param {AbortSignal} [signal] */
    static open(sender: Sender, timeout?: number, signal?: AbortSignal | undefined, { isPatient, spreads }?: {
        isPatient?: boolean | undefined;
        spreads?: boolean | undefined;
    }): Promise<Session>;
    /**
     * @param {Sender} sender
     * @param {{ id: string, token: string, timeoutMs: number }} opened
     * @param {() => number} age The time since the request was sent.
     * @param {boolean} spreads Whether it uses the client's random order of the nodes.
     * @param {string} opener The node that has answered.
     */
    constructor(sender: Sender, opened: {
        id: string;
        token: string;
        timeoutMs: number;
    }, age: () => number, spreads: boolean, opener: string);
    id: string;
    timeout: number;
    headers: {
        'Aviary-Session': string;
    };
    /** @private */
    private sender;
    /** @private The time since the last confirmed renewal was sent. */
    private age;
    /** @private */
    private end;
    /** Is aborted when the session has ended. */
    signal: AbortSignal;
    /** @private @type {Promise<void> | undefined} */
    private closing;
    /** @private */
    private spreads;
    /** @private */
    private renewals;
    /** @private */
    private plan;
    /** Pauses the renewals. */
    rest(): void;
    /** Starts the renewals. */
    resume(): void;
    /** The milliseconds for which the session certainly exists. */
    get remaining(): number;
    /** Returns false if no node could renew it. */
    renew(): Promise<boolean>;
    /** @private @param {import('./sender.js').Request} request */
    private sendRenewal;
    /** @private @param {AbortSignal} signal */
    private keepAlive;
    /** @private @param {AviaryError} error That of a renewal. @param {string} node */
    private judge;
    /** Stops the renewals, so that the session expires. */
    abandon(): void;
    /**
     * Deletes the session's ephemerals. If no node answers, the client goes on trying in the background.
     * @param {{ timeout?: number }} [options] 3 s by default.
     * @returns {Promise<void>}
     */
    close(options?: {
        timeout?: number | undefined;
    } | undefined): Promise<void>;
    /**
     * Asks each node once, and again after each pause. The pauses do not keep the program running.
     * @private
     * @param {import('./sender.js').Request} request
     * @param {() => number} elapsed
     */
    private closeAfterOutage;
}
export type Sender = import('./sender.js').Sender;
