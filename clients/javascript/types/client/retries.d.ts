/**
 * Whether the next address gets the request after this error.
 * @param {import('./error.js').AviaryError} error
 * @param {boolean} repeatable
 */
export function isTemporary({ code, outcome, problem }: import('./error.js').AviaryError, repeatable: boolean): boolean;
/** A write is repeated for at most so long. Nodes keep its idempotency key for twice as long. */
export const longestWrite: 300000;
/** An older key is neither sent nor cancelled. */
export const oldestKey: 450000;
/** The time after a limit in which a call may learn an outcome, or leave a queue. */
export const allowance: 3000;
export function pauseAfter(round: number, chance?: number): number;
export function patienceIn(round: number): number;
export function isWorthTrying(remaining: number, timeout: number): boolean;
export function isOfOneAddress(code: string | undefined): boolean;
