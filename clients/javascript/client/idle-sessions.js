/** @typedef {import('./session.js').Session} Session */

const [most, longestRest] = [8, 5000]

/** Keeps the sessions of released locks for the next contenders. */
export class IdleSessions {
  constructor() {
    /** @private @type {Map<Session, { timeout?: number, timer: number }>} */
    this.resting = new Map()
  }

  /** @param {number} [timeout] @returns A session that no other contender uses, or null. */
  take(timeout) {
    for (const [session, kept] of [...this.resting].reverse()) {
      if (kept.timeout !== timeout || session.remaining <= session.timeout / 2) continue
      this.remove(session).resume()
      return session
    }
    return null
  }

  /**
   * An idle session is not renewed. So it expires if the program ends before the timer.
   * @param {Session} session It has no entry, and no request that could still create one.
   * @param {number} [timeout] The one that was asked for. A node may have chosen another.
   */
  keep(session, timeout) {
    session.rest()
    /** @type {any} */
    const timer = setTimeout(() => this.remove(session).close(), Math.min(longestRest, session.timeout / 4))
    timer.unref?.()
    this.resting.set(session, { timeout, timer })
    const [oldest] = this.resting.keys()
    if (this.resting.size > most) this.remove(oldest).close()
  }

  /** @private @param {Session} session */
  remove(session) {
    clearTimeout(this.resting.get(session)?.timer)
    this.resting.delete(session)
    return session
  }
}
