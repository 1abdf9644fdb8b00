/**
 * For how long keys are kept, according to a node's answer.
 * @param {Pick<Headers, 'get' | 'has'>} headers
 */
export function retentionIn(headers: Pick<Headers, 'get' | 'has'>): number;
/**
 * Whether the next address gets the request after this error.
 * @param {import('./error.js').AviaryError} error
 * @param {boolean} repeatable
 */
export function isTemporary({ code, outcome, problem }: import('./error.js').AviaryError, repeatable: boolean): boolean;
/** A write is repeated for at most so long. */
export const longestWrite: number;
/** The time after a limit in which a call may learn an outcome, or leave a queue. */
export const allowance: 3000;
export function pauseAfter(round: number, chance?: number): number;
export function patienceIn(round: number): number;
export function isWorthTrying(remaining: number, timeout: number): boolean;
export function isOfOneAddress(code: string | undefined): boolean;
/** Decides whether an idempotency key may still be sent. All requests of one call share it. */
export class Key {
    /** @param {string} text */
    constructor(text: string);
    target: string;
    /** @private No copy that may have been applied is older. */
    private age;
    /** @private The time since a node has stated the retention. */
    private confirmed;
    /** @private */
    private retention;
    /** @private The part of the retention in which the key is sent. */
    private share;
    /** Whether a copy with this key may have been applied. */
    mayBeUsed: boolean;
    /** @private @type {string | null | undefined} */
    private token;
    /**
     * Keeps the token of a lost copy, because a token with another name has other keys.
     * @param {string | null} newest
     */
    tokenFor(newest: string | null): string | null;
    /** The milliseconds in which it may be sent. A short retention does not limit the first copy. */
    get remaining(): number;
    /** Whether a node must state the retention before the key is sent again. */
    get needsRetention(): boolean;
    /** How a user learns an unknown outcome. */
    get advice(): string;
    /**
     * Whether this success came so late that the nodes may have forgotten an earlier copy.
     * @param {Pick<Headers, 'get' | 'has'>} headers
     */
    mayHaveDoubled(headers: Pick<Headers, 'get' | 'has'>): boolean;
    /** @param {Pick<Headers, 'get' | 'has'>} headers */
    noteAnswer(headers: Pick<Headers, 'get' | 'has'>): void;
    /**
     * The key's age counts from the first attempt whose outcome is unknown.
     * @param {() => number} age That of the attempt.
     */
    noteLostCopy(age: () => number): void;
    /** Adds the time that is kept for learning the outcome of a write. */
    useReserve(): void;
}
