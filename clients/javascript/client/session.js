import { AviaryError, expecting } from './error.js'
import { RenewalPlan } from './renewal-plan.js'
import { allowance, pauseAfter } from './retries.js'
import { following, sleep, stopwatch } from './time.js'

/** @typedef {import('./sender.js').Sender} Sender */

/** A new leader gives each session its whole timeout again, so no outage is sure to end one. */
const longestLateClosing = 3_600_000

/** Owns ephemeral znodes. It renews itself until it is closed. */
export class Session {
  /**
   * @param {Sender} sender
   * @param {{ id: string, token: string, timeoutMs: number }} opened
   * @param {() => number} age The time since the request was sent.
   * @param {boolean} spreads Whether it uses the client's random order of the nodes.
   * @param {string} opener The node that has answered.
   */
  constructor(sender, opened, age, spreads, opener) {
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
    /** @private */
    this.plan = new RenewalPlan(sender.spreadNodes(), opener, this.timeout, sender.known)
    sender.resources.add(this)
    this.resume()
  }

  /** Pauses the renewals. */
  rest() { this.renewals.abort() }

  /** Starts the renewals. */
  resume() {
    this.rest()
    this.renewals = following(this.signal, this.sender.closed)
    this.keepAlive(this.renewals.signal)
  }

  /** @param {Sender} sender @param {number} timeout @param {AbortSignal} [signal] */
  static async open(sender, timeout = 20_000, signal, { isPatient = false, spreads = false } = {}) {
    let age = stopwatch()
    const request = { method: 'POST', repeatable: true, body: { timeout: `${timeout}ms` }, spreads, signal, onAttempt: () => { age = stopwatch() } }
    const { json, node } = await sender[isPatient ? 'persist' : 'send']('/v1/sessions', request)
    return new Session(sender, json, age, spreads, node)
  }

  /** The milliseconds for which the session certainly exists. */
  get remaining() { return this.signal.aborted ? 0 : this.timeout - this.age() }

  /** Returns false if no node could renew it. */
  async renew() {
    const request = { spreads: this.spreads, patience: Math.min(this.timeout / 8, 5000) }
    return await this.sendRenewal(request).catch(expecting('unavailable')) !== null
  }

  /** @private @param {import('./sender.js').Request} request */
  async sendRenewal(request) {
    const { headers, signal } = this
    const age = stopwatch()
    const { node } = await this.sender.send(`/v1/sessions/${this.id}/keepalive`, { method: 'POST', repeatable: true, headers, signal, timeout: 0, ...request })
    if (age() < this.age()) this.age = age
    this.plan.confirmed(node)
  }

  /** @private @param {AbortSignal} signal */
  async keepAlive(signal) {
    while (!signal.aborted) {
      if (this.age() < this.timeout / 6) {
        await sleep(Math.max(0, this.timeout / 6 - this.age()), signal)
        continue
      }
      const { node, patience, headStart } = this.plan.next(this.age())
      const silence = following(signal)
      this.sendRenewal({ nodes: [node], patience }).catch(error => this.judge(error, node)).finally(() => silence.abort())
      await sleep(headStart, silence.signal)
      if (silence.signal.aborted && this.age() >= this.timeout / 6) await sleep(this.plan.pauseAfterFailure(), signal)
    }
  }

  /** @private @param {AviaryError} error That of a renewal. @param {string} node */
  judge(error, node) {
    const { sender } = this
    if (this.signal.aborted || sender.closed.aborted) return
    if (!this.plan.isFinal(error.code, node, this.age(), sender.canGetToken)) return
    this.closing = Promise.resolve()
    sender.resources.delete(this)
    this.end.abort(error)
  }

  /** Stops the renewals, so that the session expires. */
  abandon() { this.end.abort(new AviaryError('session-expired', 'The session was closed.')) }

  /**
   * Deletes the session's ephemerals. If no node answers, the client goes on trying in the background.
   * @param {{ timeout?: number }} [options] 3 s by default.
   * @returns {Promise<void>}
   */
  close(options) {
    this.abandon()
    const { sender, headers, spreads } = this
    const request = { method: 'DELETE', repeatable: true, isCleanup: true, headers, spreads, timeout: options?.timeout ?? allowance }
    this.closing = this.closing ?? sender.send(`/v1/sessions/${this.id}`, request)
      .catch(expecting('session-expired')).catch(error => {
        if (error?.code === 'unavailable') this.closeAfterOutage({ ...request, isCleanup: false, timeout: 0, patience: 1000 }, stopwatch())
        sender.onTrouble(error)
      }).then(() => { sender.resources.delete(this) })
    return this.closing
  }

  /**
   * Asks each node once, and again after each pause. The pauses do not keep the program running.
   * @private
   * @param {import('./sender.js').Request} request
   * @param {() => number} elapsed
   */
  closeAfterOutage(request, elapsed) {
    if (this.sender.closed.aborted || elapsed() > longestLateClosing) return
    /** @type {any} */
    const timer = setTimeout(() => this.sender.send(`/v1/sessions/${this.id}`, request).catch(error => {
      if (error?.code === 'unavailable') this.closeAfterOutage(request, elapsed)
    }), pauseAfter(3))
    timer.unref?.()
  }
}
