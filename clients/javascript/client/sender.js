import { AviaryError, expecting } from './error.js'
import { exchange } from './exchange.js'
import { sleep, stopwatch } from './time.js'

/** @typedef {import('./exchange.js').Request} Request */
/** @typedef {import('./exchange.js').Answer} Answer */
/**
 * @typedef {object} Options
 * @property {string[] | string} [nodes] By default AVIARY_ENDPOINTS, or the node that has served this module.
 * @property {string | null} [token] By default AVIARY_TOKEN.
 * @property {number} [timeout] For how many milliseconds a request looks for a node; 10,000 by default.
 * @property {(error: AviaryError) => void} [onTrouble] Hears of outages that are waited out; `console.warn` by default.
 * @property {RequestCredentials} [credentials] `same-origin` lets a browser send its certificate.
 */

/** @type {Record<string, string | undefined>} */
const environment = /** @type {any} */ (globalThis).process?.env ?? {}
/** Nodes keep an idempotency key for twice as long. */
const keyLifetime = 300_000

/**
 * Without a scheme, only loopback is used without TLS.
 * @param {string} text
 */
function urlOf(text) {
  const address = text.trim().replace(/(\/v1)?\/?$/, '')
  const isPlain = /^(localhost|127(\.\d+){3}|\[::1\])(:|$)/.test(address) && !environment.AVIARY_CACERT
  const url = address.includes('://') ? address : `${isPlain ? 'http' : 'https'}://${address}${/:\d+$/.test(address) ? '' : ':7181'}`
  return new URL(url).href.replace(/\/$/, '')
}

/** Sends requests to whichever node can serve them. */
export class Sender {
  /** @param {Options} options */
  constructor({ nodes, token, timeout = 10_000, onTrouble, credentials = 'omit' }) {
    const home = import.meta.url.match(/^(http.*)\/client\/sender\.js$/)?.[1] ?? '127.0.0.1'
    this.nodes = `${nodes ?? (environment.AVIARY_ENDPOINTS || home)}`.split(',').map(urlOf)
    /** The node that is asked first. */
    this.node = this.nodes[0]
    this.token = (token === undefined ? environment.AVIARY_TOKEN : token)?.trim() || null
    if (/^@|[^ -~]/.test(this.token ?? '')) throw new AviaryError('unauthenticated', 'A token is one line of ASCII, and not @FILE.')
    this.timeout = timeout
    this.credentials = credentials
    this.onTrouble = onTrouble ?? (error => console.warn(`Aviary keeps trying: ${error.message}`))
    /** @private @type {Map<string, () => number>} The time since each node's last good answer. */
    this.heard = new Map()
  }

  /** @param {string} target @param {Request} request @returns {Promise<Answer>} */
  async send(target, request = {}) {
    const { signal } = request
    if (!request.once) return this.rounds(target, request)
    const key = crypto.getRandomValues(new Uint32Array(4)).join('-')
    const timeout = Math.min(request.timeout ?? this.timeout, keyLifetime)
    const keyed = { ...request, timeout, repeatable: true, headers: { ...request.headers, 'Idempotency-Key': key } }
    const age = stopwatch()
    try {
      return await this.rounds(target, keyed)
    } catch (error) {
      if (!(error instanceof AviaryError) || error.outcome !== 'unknown' || signal?.aborted) throw error
      error.outcome = age() < 1.5 * keyLifetime ? await this.cancel(key) : 'unknown'
      if (error.outcome === 'unknown') error.message += ` The write may or may not have happened; see /v1/outcomes/${key}.`
      if (error.outcome !== 'applied') throw error
    }
    return this.rounds(target, keyed).catch(error => { throw Object.assign(error, { outcome: 'applied' }) })
  }

  /**
   * Like `send`, but waits for the end of an outage.
   * @param {string} target
   * @param {Request} request
   */
  async persist(target, request) {
    for (let isFirst = true; ; isFirst = false) {
      try {
        return await this.send(target, request)
      } catch (error) {
        if (!(error instanceof AviaryError) || error.code !== 'unavailable' || request.signal?.aborted) throw error
        if (isFirst) this.onTrouble(error)
        await sleep(200, request.signal)
      }
    }
  }

  /**
   * Makes sure that no copy of a write is applied later.
   * @private
   * @param {string} key
   * @returns {Promise<AviaryError['outcome']>}
   */
  cancel(key) {
    return this.rounds('/v1/outcomes/' + key, { method: 'DELETE', repeatable: true, timeout: Math.min(this.timeout, 5000) })
      .then(() => 'not-applied', error => error.code === 'already-committed' ? 'applied' : 'unknown')
  }

  /**
   * Asks the nodes in turn.
   * @private
   * @param {string} target
   * @param {Request} request
   */
  async rounds(target, request) {
    const { method = 'GET', repeatable = method === 'GET', timeout = this.timeout, once } = request
    const [elapsed, reasons] = [stopwatch(), new Map()]
    let [isDoubtful, summary, round] = [false, 'No node answers.', 0]
    do {
      const first = Math.max(0, this.nodes.indexOf(this.node))
      for (const node of [...this.nodes.slice(first), ...this.nodes.slice(0, first)]) {
        try {
          if (once || !repeatable) await this.probe(node, round, request.signal)
          if (once && elapsed() > 1.5 * keyLifetime) break
          const patience = request.patience ?? (repeatable ? 2000 + 4000 * Math.min(round, 2) : timeout + 5000)
          // The node answers before the client gives up. It can then say that nothing has changed.
          const limit = repeatable && patience <= 10_000 ? `${Math.round(Math.max(patience - 1000, patience / 2))}ms` : null
          const headers = { 'Request-Timeout': limit, ...request.headers }
          return await this.ask(node, target, { ...request, patience, headers })
        } catch (error) {
          if (!(error instanceof AviaryError) || request.signal?.aborted) throw error
          const isTemporary = error.outcome === 'not-applied'
            ? error.problem.retryable && !['held', 'no-space'].includes(error.code)
            : repeatable && (error.outcome === 'unknown' || error.code === 'node-behind')
          if (isDoubtful && error.outcome === 'not-applied') error.outcome = 'unknown'
          if (!isTemporary) throw error
          isDoubtful = method !== 'GET' && error.outcome !== 'not-applied'
          if (['electing', 'no-quorum'].includes(error.code)) summary = 'There is no leader.'
          else if (error.status) summary = error.message
          reasons.set(node, `${node}: ${error.message}`)
          this.leave(node)
        }
      }
      round++
      await sleep(200, request.signal)
    } while (elapsed() < timeout)
    throw new AviaryError('unavailable', `${summary} (${[...reasons.values()].join('; ')})`, { outcome: isDoubtful ? 'unknown' : 'not-applied', summary })
  }

  /**
   * The outcome of a write to a node that hangs is unknown. So a silent node is checked first.
   * @private
   * @param {string} node
   * @param {number} round
   * @param {AbortSignal} [signal]
   */
  async probe(node, round, signal) {
    if (this.nodes.length === 1 || (this.heard.get(node)?.() ?? Infinity) < 1000) return
    await this.ask(node, '/readyz', { patience: 1000 * Math.min(1 + round, 3), signal }).catch(expecting('not-aviary'))
      .catch(error => {
        if (error.outcome !== 'unknown' || signal?.aborted) throw error
        throw new AviaryError(error.code, error.message, { retryable: true })
      })
  }

  /** @private @param {string} node @param {string} target @param {Request} request */
  async ask(node, target, request) {
    const headers = { Authorization: this.token && `Bearer ${this.token}`, ...request.headers }
    const answer = await exchange(node, target, { credentials: this.credentials, ...request, headers })
    // A node without a leader learns of no changes.
    if (answer.headers.get('Aviary-Role') === 'looking') this.leave(node)
    else this.heard.set(node, stopwatch())
    return answer
  }

  /**
   * Prefers the next node to this one.
   * @param {string} node
   */
  leave(node) {
    this.heard.delete(node)
    if (this.node === node || !this.nodes.includes(this.node)) this.node = this.nodes[(this.nodes.indexOf(node) + 1) % this.nodes.length]
  }
}
