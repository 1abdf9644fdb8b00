import { AviaryError, expecting } from './error.js'
import { sleep, stopwatch } from './time.js'

/** @typedef {import('./sender.js').Sender} Sender */

/** Owns ephemeral znodes. It renews itself until it is closed. */
export class Session {
  /**
   * @param {Sender} sender
   * @param {{ id: string, token: string, timeoutMs: number }} opened
   * @param {() => number} age The time since the request was sent.
   */
  constructor(sender, opened, age) {
    this.id = opened.id
    this.timeout = opened.timeoutMs
    this.headers = { 'Aviary-Session': opened.token }
    /** @private */
    this.sender = sender
    /** @private The time since the last confirmed renewal was sent. */
    this.age = age
    /** @private */
    this.end = new AbortController()
    /** Is aborted when the session has ended. */
    this.signal = this.end.signal
    this.keepAlive().catch(error => this.end.abort(error))
  }

  /** @param {Sender} sender @param {number} timeout @param {AbortSignal} [signal] */
  static async open(sender, timeout = 20_000, signal, isPatient = false) {
    const age = stopwatch()
    const request = { method: 'POST', repeatable: true, body: { timeout: `${timeout}ms` }, signal }
    return new Session(sender, (await sender[isPatient ? 'persist' : 'send']('/v1/sessions', request)).json, age)
  }

  /** The milliseconds for which the session certainly exists. */
  get remaining() { return this.signal.aborted ? 0 : this.timeout - this.age() }

  /** Returns false if no node could renew it. */
  async renew() {
    const { headers, signal } = this
    const age = stopwatch()
    const request = { method: 'POST', repeatable: true, headers, signal, patience: Math.min(this.timeout / 8, 5000), timeout: 0 }
    const answer = await this.sender.send(`/v1/sessions/${this.id}/keepalive`, request).catch(expecting('unavailable'))
    if (answer && age() < this.age()) this.age = age
    return answer !== null
  }

  /** @private */
  async keepAlive() {
    for (let isRenewed = true; ; isRenewed = await this.renew()) await sleep(isRenewed ? this.timeout / 6 : 0, this.signal)
  }

  /** Deletes the session's ephemerals. If no node answers, they expire by themselves. */
  async close() {
    if (this.signal.aborted) return
    this.end.abort(new AviaryError('session-expired', 'The session was closed.'))
    await this.sender.send(`/v1/sessions/${this.id}`, { method: 'DELETE', repeatable: true, headers: this.headers, timeout: 3000 })
      .catch(expecting('session-expired')).catch(this.sender.onTrouble)
  }
}
