import { AviaryError, expecting } from './error.js'
import { exchange } from './exchange.js'
import { KeySlots, newHeader, newKey } from './key-slots.js'
import { KnownNodes } from './known-nodes.js'
import { refuseUnknown } from './options.js'
import { abilities, environment, loadCrypto } from './platform.js'
import { allowance, isOfOneAddress, isTemporary, isWorthTrying, Key, longestWrite, patienceIn, pauseAfter } from './retries.js'
import { Semaphore } from './semaphore.js'
import { abortAfter, following, followingCheaply, sleep, stopwatch } from './time.js'
import { expiryOf, longestTokenWait, readToken, sharedCalls, tokenChanges, tokenIn } from './token.js'

/** @typedef {import('./exchange.js').Request & import('./exchange.js').Internals} Request */
/** @typedef {import('./exchange.js').Answer} Answer */
/**
 * @typedef {object} Options
 * @property {string[] | string} [nodes] By default AVIARY_ENDPOINTS, or the node that has served this module.
 * @property {string[] | string} [endpoints] Another name for `nodes`.
 * @property {string | null | (() => string | Promise<string>)} [token] By default AVIARY_TOKEN, which may be `@FILE`. A function is called again when its token expires or is refused.
 * @property {string} [tokenFile] A file with the token. A change takes effect with the next request.
 * @property {number} [timeout] How many milliseconds a call may take; 10,000 by default.
 * @property {(error: AviaryError) => void} [onTrouble] Hears of outages that are waited out; `console.warn` by default.
 * @property {boolean} [keepOrder] Subscriptions and registrations begin at the first node too; by default AVIARY_KEEP_ORDER.
 * @property {'text' | 'exact'} [values] The default of `values` for documents; by default AVIARY_VALUES, or else `exact`.
 * @property {RequestCredentials} [credentials] `same-origin` lets a browser send its certificate.
 */

/**
 * @typedef {object} Progress What the attempts of one call have shown.
 * @property {number} round
 * @property {() => number} remaining
 * @property {() => boolean} hasTime
 * @property {boolean} isDoubtful Whether a copy may have changed something.
 * @property {string | null} [token] That of the last attempt.
 * @property {() => number} [refusedFor] The time since the first 401.
 * @property {Map<string, AviaryError>} failures The last one of each address.
 */

/** @param {AviaryError} error */
const isOfMember = ({ code }) => !['unavailable', 'not-aviary', 'certificate', 'origin', 'other-ensemble'].includes(code)

/** @param {Progress} progress */
function outage({ failures, isDoubtful }) {
  const refusal = [...failures.values()].filter(error => error.status && error.code !== 'not-aviary').pop()
  const summary = !refusal ? 'No node answers.' : ['electing', 'no-quorum'].includes(refusal.code) ? 'There is no leader.' : refusal.message
  const reasons = [...failures].map(([node, error]) => `${node}: ${error.message}`).join('; ') || 'too many requests are waiting'
  return new AviaryError('unavailable', `${summary} (${reasons})`, { outcome: isDoubtful ? 'unknown' : 'not-applied', summary })
}

/**
 * Without a scheme, only loopback is used without TLS.
 * @param {string} text
 */
function urlOf(text) {
  if (text.includes('@')) throw new TypeError('The address of a node must have no user or password. Use the option token.')
  const address = text.trim().replace(/(\/v1)?\/?$/, '')
  const isPlain = /^(localhost|127(\.\d+){3}|\[::1\])(:|$)/.test(address) && !environment.AVIARY_CACERT
  const url = address.includes('://') ? address : `${isPlain ? 'http' : 'https'}://${address}${/:\d+$/.test(address) ? '' : ':7181'}`
  return new URL(url).href.replace(/\/$/, '')
}

/** @param {string[]} nodes */
function shuffled(nodes) {
  const left = [...nodes]
  return nodes.flatMap(() => left.splice(Math.floor(Math.random() * left.length), 1))
}

/** Sends requests to whichever node can serve them. */
export class Sender {
  /** @param {Options} options */
  constructor({ endpoints, nodes = endpoints, token, tokenFile, timeout = 10_000, onTrouble, credentials = 'omit', keepOrder, values, ...others }) {
    refuseUnknown(others)
    const home = import.meta.url?.match(/^(http.*)\/client\/sender\.js$/)?.[1] ?? '127.0.0.1'
    /** The configured addresses. */
    this.nodes = `${nodes ?? (environment.AVIARY_ENDPOINTS || home)}`.split(',').map(urlOf)
    this.known = new KnownNodes(this.nodes, abilities)
    /** @private The first one is asked first. */
    this.order = this.known.all
    /** @private That of the list of members which the orders fit. */
    this.tag = this.known.tag
    /** @private @type {string[] | null} The order for subscriptions and registrations. */
    this.randomOrder = (keepOrder ?? environment.AVIARY_KEEP_ORDER === '1') || this.nodes.length === 1 ? null : shuffled(this.order)
    /** How many writes of this client the nodes have confirmed. */
    this.writes = 0
    const variable = token === undefined ? environment.AVIARY_TOKEN?.trim() : undefined
    /** @private Whether a node has accepted a token. A wrong first token must fail at once. */
    this.hasTokenWorked = false
    /** @private @type {string | null | undefined} */
    this.reportedToken = null
    this.tokenFile = tokenFile ?? variable?.match(/^@(.+)/)?.[1]
    /** @private */
    this.tokenFunction = typeof token === 'function' && !this.tokenFile ? sharedCalls(token) : null
    /** @private @type {unknown} */
    this.reportedFailure = null
    this.canGetToken = Boolean(this.tokenFile || this.tokenFunction)
    this.token = this.tokenFile || typeof token === 'function' ? null : tokenIn(token ?? variable)
    this.values = /** @type {'text' | 'exact'} */ (values ?? (environment.AVIARY_VALUES?.trim().toLowerCase() || 'exact'))
    if (!['text', 'exact'].includes(this.values)) throw new TypeError('values and AVIARY_VALUES are exact or text.')
    this.timeout = timeout
    this.credentials = credentials
    this.onTrouble = onTrouble ?? (error => console.warn(`Aviary${error.code === 'unavailable' ? ' keeps trying' : ''}: ${error.message}`))
    /** @private @type {Map<string, () => number>} The time since each node's last good answer. */
    this.heard = new Map()
    /** @private */
    this.semaphore = new Semaphore(64)
    /** @private */
    this.keySlots = new KeySlots()
    /** @private Subscriptions read at the same moment. Many handshakes at once would all time out. */
    this.subscriptionSemaphore = new Semaphore(6)
    /** @private @type {Map<string, AviaryError>} Why a subscription's round has last failed at all nodes. */
    this.lastOutage = new Map()
    /** @private */
    this.hasReportedCrowd = false
    /** @private */
    this.end = new AbortController()
    /** Is aborted by `close()`. */
    this.closed = this.end.signal
    /** @type {Set<{ close(): Promise<void> }>} What `close()` closes too. */
    this.resources = new Set()
  }

  /** The node that is asked first. */
  get node() { return this.order[0] }

  /**
   * Replaces the addresses by one. The dashboard chooses its node itself.
   * @param {string} node
   */
  moveTo(node) {
    this.nodes = this.order = [node]
    this.known = new KnownNodes(this.nodes, abilities)
  }

  async close() {
    this.end.abort(new AviaryError('closed', 'The client was closed.'))
    await Promise.all([...this.resources].map(each => each.close()))
  }

  /** @param {string} target @param {Request} request @returns {Promise<Answer>} */
  async send(target, request = {}) {
    if (request.subscribes) return this.waitOrPoll(target, request)
    if (!request.once) {
      const ownKey = request.headers?.['Idempotency-Key']
      return this.rounds(target, ownKey ? { ...request, key: new Key(ownKey) } : request)
    }
    const random = globalThis.crypto ?? await loadCrypto()
    if (!request.mayUseSlot) return this.sendKeyed(target, request, newKey(random))
    if (this.tokenFile) this.token = await readToken(this.tokenFile, this.token)
    const slot = this.keySlots.take(this.token, random)
    const answer = await this.sendKeyed(target, request, newHeader(slot, random))
    this.keySlots.keepIfOffered(slot, answer.headers)
    return answer
  }

  /**
   * Sends a write with the idempotency key `text`, and finds out its outcome if that is possible.
   * @private
   * @param {string} target
   * @param {Request} request
   * @param {string} text
   */
  async sendKeyed(target, request, text) {
    const key = new Key(text)
    const timeout = Math.min(request.timeout ?? this.timeout, longestWrite)
    const keyed = { ...request, key, timeout, repeatable: true, headers: { ...request.headers, 'Idempotency-Key': text } }
    const age = stopwatch()
    try {
      return await this.rounds(target, keyed)
    } catch (error) {
      if (!(error instanceof AviaryError) || error.outcome !== 'unknown' || error.code === 'slot-lost' || request.signal?.aborted) throw error
      key.noteLostCopy(age)
      key.useReserve()
      const limit = age() + Math.min(allowance, key.remaining)
      const remaining = () => Math.max(1, limit - age())
      if (age() < limit) error.outcome = await this.cancel(key, remaining(), request)
      if (error.outcome === 'unknown') error.message += ` The write may or may not have happened; ${key.advice}.`
      if (error.outcome === 'applied') error.message += ' The write has happened, but its response is lost.'
      if (error.outcome !== 'applied' || age() >= limit) throw error
      return this.rounds(target, { ...keyed, timeout: remaining() }).catch(() => { throw error })
    }
  }

  /**
   * If a node has no room for the wait, waits here instead, and then asks without a wait.
   * @private
   * @param {string} target
   * @param {Request} request Its signal must end with the client.
   */
  async waitOrPoll(target, request) {
    for (;;) {
      const answer = await this.rounds(target, request).catch(expecting('busy'))
      if (answer) return answer
      if (!this.hasReportedCrowd) this.onTrouble(new AviaryError('busy', 'A node has no room for more waiting requests, so changes may arrive 10 s late.'))
      this.hasReportedCrowd = true
      await sleep(8000 + 2000 * Math.random(), request.signal)
      request.signal?.throwIfAborted()
      request = { ...request, query: { ...request.query, wait: '' } }
    }
  }

  /**
   * Like `send`, but waits for the end of an outage, and reports it once.
   * @param {string} target
   * @param {Request} request It must be safe to repeat, also with a new key.
   */
  async persist(target, request) {
    const elapsed = stopwatch()
    let isReported = false
    const onOutage = (/** @type {AviaryError} */ error) => {
      if (!isReported && elapsed() >= Math.min(this.timeout, 10_000)) {
        isReported = true
        this.onTrouble(error)
      }
      return request.onOutage?.(error)
    }
    for (;;) {
      const answer = await this.send(target, { ...request, timeout: Infinity, onOutage }).catch(error => {
        // Only a new key can take a new token.
        if (error?.code === 'unauthenticated' && error.outcome === 'unknown' && request.once) return null
        return expecting('unavailable')(error)
      })
      if (answer) return answer
      await sleep(pauseAfter(Infinity), request.signal)
      request.signal?.throwIfAborted()
    }
  }

  /**
   * Makes sure that no copy of a write is applied later.
   * @private
   * @param {Key} key
   * @param {number} timeout
   * @param {Request} write
   * @returns {Promise<AviaryError['outcome']>}
   */
  async cancel(key, timeout, write) {
    const end = following(write.signal, this.closed)
    // These headers tell a node whose key is meant.
    const headers = Object.fromEntries(Object.entries(write.headers ?? {}).filter(([name]) => /^(authorization|aviary-auth)$/i.test(name)))
    return this.rounds(key.target, { method: 'DELETE', headers, key, repeatable: true, isCleanup: true, timeout, signal: end.signal })
      // After a pause of this program, the request may have left when the key had expired.
      .then(() => key.remaining > 0 ? 'not-applied' : 'unknown', error => error?.code === 'already-committed' ? 'applied' : 'unknown')
      .finally(() => end.abort())
  }

  /**
   * Repeats rounds, with growing pauses, until the time is over.
   * @private
   * @param {string} target
   * @param {Request} request
   */
  async rounds(target, request) {
    if (this.tokenFunction) {
      this.token ??= await this.tokenFunction()
      // Nodes accept the token for another minute, so no request waits for the next one.
      if (Date.now() >= expiryOf(this.token)) void this.tokenAfter(this.token)
    }
    const { timeout = this.timeout, patience, onLine, isCleanup } = request
    const [elapsed, limit] = [stopwatch(), timeout || longestWrite]
    const remaining = () => Math.min(limit - elapsed(), request.key?.remaining ?? Infinity)
    /** @type {Progress} */
    const progress = { round: 0, remaining, hasTime: () => isWorthTrying(remaining(), limit), isDoubtful: false, failures: new Map() }
    const end = followingCheaply(request.signal, isCleanup ? undefined : this.closed)
    const { signal } = end
    const isShort = !patience && !onLine && !request.firstWait
    if (isShort) abortAfter(end, limit)
    const round = async () => {
      const { ensemble } = this.known
      const answer = await this.round(target, { ...request, signal }, progress)
      if (answer || this.known.ensemble === ensemble) return answer
      // The nodes may have refused only the name of the ensemble.
      const hasMetStranger = [...progress.failures.values()].some(({ code }) => code === 'other-ensemble')
      return hasMetStranger ? this.round(target, { ...request, signal }, progress) : null
    }
    const roundInTurn = () => {
      if (!isShort || isCleanup) return round()
      const isOfSubscription = request.spreads && request.onOutage && !request.method
      return isOfSubscription ? this.amongSubscriptions(round, signal, progress) : this.semaphore.use(signal, round)
    }
    try {
      do {
        const answer = await this.withNewTokens(roundInTurn, { ...request, signal }, progress)
        if (answer && request.key?.mayHaveDoubled(answer.headers)) {
          throw new AviaryError('unavailable', 'A retry has outlasted its idempotency key.', { outcome: 'unknown' })
        }
        if (answer) return answer
        if (!timeout) break
        await request.onOutage?.(outage(progress))
        await sleep(Math.max(0, Math.min(pauseAfter(progress.round++), remaining())), signal)
        signal.throwIfAborted()
      } while (remaining() > 0)
    } catch (error) {
      if (!signal.aborted) throw error
      request.signal?.throwIfAborted()
      if (signal.reason === this.closed.reason) throw new AviaryError('closed', signal.reason.message, { outcome: outage(progress).outcome })
    } finally {
      end.abort()
    }
    throw outage(progress)
  }

  /**
   * Runs a round in its turn. If another one has found an outage meanwhile, this one fails at once.
   * @private
   * @param {() => Promise<Answer | null>} round
   * @param {AbortSignal} signal
   * @param {Progress} progress
   */
  amongSubscriptions(round, signal, progress) {
    const known = this.lastOutage
    return this.subscriptionSemaphore.use(signal, async () => {
      if (this.lastOutage !== known) {
        progress.failures = new Map(this.lastOutage)
        return null
      }
      const answer = await round()
      if (!answer) this.lastOutage = new Map(progress.failures)
      return answer
    })
  }

  /**
   * After a 401, repeats a round if there is a new token. `persist` waits a while for that.
   * @private
   * @param {() => Promise<Answer | null>} round
   * @param {Request} request
   * @param {Progress} progress
   * @returns {Promise<Answer | null>}
   */
  withNewTokens(round, request, progress) {
    return round().catch(async error => {
      if (error?.status !== 401 || !this.canGetToken || error.outcome === 'applied' || request.key?.mayBeUsed) throw error
      progress.isDoubtful = error.outcome !== 'not-applied'
      // Several good tokens can expire during one long poll. But a function can also return new tokens
      // without end, which are all refused. Only these share one wait.
      if (!progress.refusedFor || !this.tokenFunction || error.problem.check === 'expired') progress.refusedFor = stopwatch()
      const refused = progress.token ?? null
      if (await this.tokenAfter(refused) !== refused) return this.withNewTokens(round, request, progress)
      const limit = request.onOutage && this.hasTokenWorked ? Math.max(0, longestTokenWait - progress.refusedFor()) : 0
      request.onRefusedToken?.()
      if (limit && this.reportedToken !== progress.token) {
        this.reportedToken = progress.token
        this.onTrouble(new AviaryError(error.code, `The token in ${this.tokenFile ?? 'use'} is refused. Waiting ${Math.round(limit / 1000)} s for a new one.`))
      }
      if (!await tokenChanges(() => this.tokenAfter(refused), refused, limit, request.signal)) throw error
      return this.withNewTokens(round, request, progress)
    })
  }

  /** @private @param {string | null} refused */
  async tokenAfter(refused) {
    if (this.tokenFile) return readToken(this.tokenFile, refused)
    try {
      if (this.tokenFunction && this.token === refused) this.token = await this.tokenFunction()
    } catch (error) {
      if (this.reportedFailure !== error) this.onTrouble(/** @type {AviaryError} */ (error))
      this.reportedFailure = error
    }
    return this.token
  }

  /**
   * Asks each address once. Null if none can serve the request now.
   * @private
   * @param {string} target
   * @param {Request} request
   * @param {Progress} progress
   */
  async round(target, request, progress) {
    const { method = 'GET', repeatable = method === 'GET', once, key, signal } = request
    const nodes = this.orderFor(request).filter(node => this.known.mayAsk(node, target))
    for (const node of nodes) {
      if (this.tokenFile) this.token = await readToken(this.tokenFile, this.token)
      progress.token = this.token
      signal?.throwIfAborted()
      const wasDoubtful = progress.isDoubtful
      const age = stopwatch()
      try {
        if ((once || !repeatable) && progress.hasTime()) await this.probe(node, progress.round, { key, signal })
        if (key?.needsRetention && progress.hasTime()) await this.askRetention(node, key, progress.round, signal)
        if (!progress.hasTime()) return null
        const patience = request.patience ?? Math.min(repeatable ? patienceIn(progress.round) : longestWrite, progress.remaining())
        // The node answers before the client gives up. It can then say that nothing has changed.
        const limit = repeatable && patience <= 10_000 ? `${Math.ceil(Math.max(patience - 1000, patience / 2))}ms` : null
        request.onAttempt?.()
        progress.isDoubtful = method !== 'GET'
        const wait = !progress.failures.size && request.firstWait || 0
        const query = wait ? { ...request.query, wait: `${wait}ms` } : request.query
        const attempt = { ...request, query, patience: patience + wait, headers: { 'Request-Timeout': limit, ...request.headers } }
        const answer = !progress.failures.size && await this.askLocally(node, target, attempt) || await this.ask(node, target, attempt)
        if (method !== 'GET' && !target.endsWith('/keepalive')) this.writes++
        this.hasTokenWorked = true
        return answer
      } catch (error) {
        if (signal?.aborted && !progress.hasTime()) {
          progress.failures.set(node, new AviaryError('unavailable', 'no answer in time'))
          this.leave(node)
        }
        if (!(error instanceof AviaryError) || signal?.aborted) throw error
        if (error.code === 'no-node') this.hasTokenWorked = true
        progress.failures.set(node, error)
        const isFinal = !isTemporary(error, repeatable) || nodes.every(each => isOfOneAddress(progress.failures.get(each)?.code))
        if (wasDoubtful && error.outcome === 'not-applied') error.outcome = 'unknown'
        if (isFinal) throw error
        progress.isDoubtful = method !== 'GET' && error.outcome !== 'not-applied'
        if (progress.isDoubtful) key?.noteLostCopy(age)
        this.leave(node)
        if (request.subscribes && error.code === 'busy') throw error
      }
    }
    if (!request.nodes) this.known.noteFailedRound([...progress.failures.values()].some(isOfMember))
    return null
  }

  /** The nodes in a random order, unless the client keeps the given one. */
  spreadNodes() { return this.known.ranked(this.randomOrder ? shuffled(this.known.all) : this.known.all) }

  /** @private @param {Request} request */
  orderFor({ nodes, spreads }) {
    const { known } = this
    if (this.tag !== known.tag) {
      this.tag = known.tag
      this.order = known.arranged(this.order)
      this.randomOrder &&= known.arranged(this.randomOrder)
    }
    if (nodes) return nodes
    if (spreads && this.randomOrder) {
      // If a failed node stayed last, a rolling restart would drive most clients to one node.
      const [preferred, ...others] = this.randomOrder
      this.randomOrder = [preferred, ...known.ranked(shuffled(others))]
      return this.randomOrder
    }
    this.order = [this.node, ...known.ranked(this.order.slice(1))]
    return this.order
  }

  /**
   * Takes the request's shortcut. Null if it has none that is valid.
   * @private
   * @param {string} node
   * @param {string} target
   * @param {Request} request
   */
  askLocally(node, target, { shortcut, query, headers, ...rest }) {
    if (shortcut?.node !== node || shortcut.writes !== this.writes) return null
    return this.ask(node, target, { ...rest, query: { ...query, consistency: 'local' }, headers: { ...headers, 'Aviary-Min-Zxid': shortcut.zxid } })
      .catch(expecting('zxid-diverged'))
  }

  /**
   * Any answer of a node states the retention, also a refusal.
   * @private
   * @param {string} node
   * @param {Key} key
   * @param {number} round
   * @param {AbortSignal} [signal]
   */
  async askRetention(node, key, round, signal) {
    const question = { key, signal, patience: patienceIn(round), headers: { 'Request-Timeout': '1s' } }
    await this.ask(node, key.target, question).catch(error => { if (key.needsRetention) throw error })
  }

  /**
   * The outcome of a write to a node that hangs is unknown. So a silent node is checked first.
   * @private
   * @param {string} node
   * @param {number} round
   * @param {Request} write
   */
  async probe(node, round, { key, signal }) {
    if (this.nodes.every(each => each === node) || (this.heard.get(node)?.() ?? Infinity) < 1000) return
    await this.ask(node, '/readyz', { patience: 1000 * Math.min(1 + round, 3), key, signal }).catch(expecting('not-aviary'))
      .catch(error => {
        if (error.outcome !== 'unknown' || signal?.aborted) throw error
        throw new AviaryError(error.code, error.message, { retryable: true })
      })
  }

  /** @private @param {string} node @param {string} target @param {Request} request */
  async ask(node, target, request) {
    const token = request.key ? request.key.tokenFor(this.token) : this.token
    const headers = { Authorization: token && `Bearer ${token}`, ...this.known.headers(node), ...request.headers }
    /** @type {Request['onHead']} */
    const onHead = (status, fields) => {
      for (const { code, message } of this.known.note(node, status, fields)) this.onTrouble(new AviaryError(code, message))
    }
    const answer = await exchange(node, target, { credentials: this.credentials, ...request, headers, onHead })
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
    if (this.randomOrder?.[0] === node) this.randomOrder = [...this.randomOrder.slice(1), node]
    if (this.node === node) this.order = [...this.order.slice(1), node]
  }
}
