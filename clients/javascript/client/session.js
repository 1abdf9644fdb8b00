import { AviaryError, expecting } from './error.js'
import { allowance, pauseAfter } from './retries.js'
import { following, sleep, stopwatch } from './time.js'

/** @typedef {import('./sender.js').Sender} Sender */

/** Owns ephemeral znodes. It renews itself until it is closed. */
export class Session {
  /**
   * @param {Sender} sender
   * @param {{ id: string, token: string, timeoutMs: number }} opened
   * @param {() => number} age The time since the request was sent.
   * @param {boolean} spreads Whether it uses the client's random order of the nodes.
   */
  constructor(sender, opened, age, spreads) {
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
    /** @private @type {Promise<void> | undefined} */
    this.closing = undefined
    /** @private */
    this.spreads = spreads
    /** @private */
    this.renewals = new AbortController()
    sender.resources.add(this)
    this.resume()
  }

  /** Pauses the renewals. */
  rest() { this.renewals.abort() }

  /** Starts the renewals. */
  resume() {
    const { sender } = this
    this.rest()
    this.renewals = following(this.signal)
    this.keepAlive(this.renewals.signal).catch(error => {
      if (this.signal.aborted || sender.closed.aborted) return
      this.closing = Promise.resolve()
      sender.resources.delete(this)
      this.end.abort(error)
    })
  }

  /** @param {Sender} sender @param {number} timeout @param {AbortSignal} [signal] */
  static async open(sender, timeout = 20_000, signal, { isPatient = false, spreads = false } = {}) {
    let age = stopwatch()
    const request = { method: 'POST', repeatable: true, body: { timeout: `${timeout}ms` }, spreads, signal, onAttempt: () => { age = stopwatch() } }
    const { json } = await sender[isPatient ? 'persist' : 'send']('/v1/sessions', request)
    return new Session(sender, json, age, spreads)
  }

  /** The milliseconds for which the session certainly exists. */
  get remaining() { return this.signal.aborted ? 0 : this.timeout - this.age() }

  /** Returns false if no node could renew it. */
  async renew() {
    const { headers, spreads, signal } = this
    const age = stopwatch()
    const request = { method: 'POST', repeatable: true, headers, spreads, signal, patience: Math.min(this.timeout / 8, 5000), timeout: 0 }
    const answer = await this.sender.send(`/v1/sessions/${this.id}/keepalive`, request).catch(expecting('unavailable'))
    if (answer && age() < this.age()) this.age = age
    return answer !== null
  }

  /** @private @param {AbortSignal} signal */
  async keepAlive(signal) {
    for (let failures = 0; ; failures = await this.renew() ? 0 : failures + 1) {
      await sleep(failures ? Math.min(pauseAfter(failures - 1), this.timeout / 12) : Math.max(0, this.timeout / 6 - this.age()), signal)
      if (signal.aborted) return
    }
  }

  /** Stops the renewals, so that the session expires. */
  abandon() { this.end.abort(new AviaryError('session-expired', 'The session was closed.')) }

  /**
   * Deletes the session's ephemerals. If no node answers, they expire by themselves.
   * @param {{ timeout?: number }} [options] 3 s by default.
   * @returns {Promise<void>}
   */
  close(options) {
    this.abandon()
    const { sender, headers, spreads } = this
    const request = { method: 'DELETE', repeatable: true, isCleanup: true, headers, spreads, timeout: options?.timeout ?? allowance }
    this.closing = this.closing ?? sender.send(`/v1/sessions/${this.id}`, request)
      .catch(expecting('session-expired')).catch(sender.onTrouble).then(() => { sender.resources.delete(this) })
    return this.closing
  }
}
