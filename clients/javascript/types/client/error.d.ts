/** A node's refusal, or the reason why no node has answered. */
export class AviaryError extends Error {
    /** @param {string} code @param {string} message @param {Record<string, any>} [problem] */
    constructor(code: string, message: string, problem?: Record<string, any> | undefined);
    /** A node's problem code, or `unavailable`, `origin`, `certificate`, `not-aviary`, `closed` or `lock-lost`. */
    code: string;
    /** @type {'not-applied' | 'applied' | 'unknown'} Whether the request has changed anything. */
    outcome: 'not-applied' | 'applied' | 'unknown';
    /** @type {number | undefined} */
    status: number | undefined;
    /** The node's whole answer. */
    problem: Record<string, any>;
}
export function expecting(...codes: string[]): (error: unknown) => null;
