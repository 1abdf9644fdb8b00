/** Keeps the sessions of released locks for the next contenders. */
export class IdleSessions {
    /** @private @type {Map<Session, { timeout?: number, timer: number }>} */
    private resting;
    /** @param {number} [timeout] @returns A session that no other contender uses, or null. */
    take(timeout?: number | undefined): import("./session.js").Session | null;
    /**
     * An idle session is not renewed. So it expires if the program ends before the timer.
     * @param {Session} session It has no entry, and no request that could still create one.
     * @param {number} [timeout] The one that was asked for. A node may have chosen another.
     */
    keep(session: Session, timeout?: number | undefined): void;
    /** @private @param {Session} session */
    private remove;
}
export type Session = import('./session.js').Session;
