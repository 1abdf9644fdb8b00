import { Cache, newestFirst } from './cache.js'
import { filled } from './defaults.js'
import { AviaryError } from './error.js'
import { escapePath } from './exchange.js'
import { stringify } from './json.js'
import { refuseUnknown } from './options.js'
import { PatchedText } from './patch.js'
import { loadFiles, readyFiles } from './platform.js'
import { Reader } from './reader.js'
import { abortAfter, following, onAbort, sleep, stopwatch } from './time.js'

/** @typedef {import('./cache.js').State} State */
/**
 * @template T
 * @typedef {{ default?: T, values?: 'text' | 'exact', decode?: (document: any) => T, cache?: string,
 *   fill?: boolean, signal?: AbortSignal }} Options
 */

/** Asking more often with a refused token would count as guessing. */
const pauseAfterRefusal = 10_000
/** A healthy follower has its next confirmation after two streams of 10 s. */
const confirmationLifetime = 30_000

/**
 * A document that is followed in the background.
 * @template T
 */
export class Config {
  /**
   * @param {import('./coordination.js').Client} client
   * @param {import('./json.js').Documents} documents
   * @param {string} path
   * @param {Options<T>} options
   */
  constructor({ sender, bell }, documents, path, { default: fallback, values = sender.values, fill = false, decode = document => document, cache, signal, ...others }) {
    refuseUnknown(others)
    /** The last good value. It stays the same object until the document changes. */
    this.value = /** @type {T} */ (fallback)
    /** Whether a quorum has confirmed the value within 30 s, and no outage was noticed since. */
    this.current = false
    // The getter is the object's own, so that `{ ...config }` copies it.
    Object.defineProperty(this, 'current', { get: () => this.isGood && this.age() < confirmationLifetime })
    /** @private Whether the last read has given a good value. */
    this.isGood = false
    /** @private The time since the last confirmation. It also grows while the program is paused. */
    this.age = stopwatch()
    /** @private @type {{ name: string | null, zxid: string } | null} The ensemble, and the last state from it. */
    this.ensemble = null
    /** @private */
    this.sender = sender
    /** @private */
    this.documents = documents
    /** @private */
    this.source = { path, target: '/v1/documents' + escapePath(path), values, decode, fill, fallback: this.value }
    /** @private The JSON behind `value`; empty for the default. */
    this.shown = ''
    /** @private Whether `shown` is a node's text, which can be compared with the next one as it is. */
    this.showsText = false
    /** @private @type {'starting' | 'stale' | 'confirmed'} */
    this.phase = 'starting'
    /** @private @type {Cache | undefined} */
    this.cache = undefined
    /** @private @type {Set<(value: T) => unknown>} */
    this.callbacks = new Set()
    /** @private */
    this.end = following(signal, sender.closed)
    /** @private Is aborted when `loaded` has its result; after a failure, with the error. */
    this.loading = following(this.end.signal)
    /**
     * Calls back after each change of `value`. It needs no `this`, so it fits `useSyncExternalStore`.
     * @param {(value: T) => unknown} callback Its errors go to `onTrouble`.
     * @returns {() => void} Ends the calls.
     */
    this.onChange = callback => {
      const own = (/** @type {T} */ value) => callback(value)
      this.callbacks.add(own)
      return () => { this.callbacks.delete(own) }
    }
    onAbort(this.end.signal, () => { this.isGood = false })
    /** @private */
    this.running = this.run(bell, cache)
    sender.resources.add(this)
  }

  /**
   * Waits for the first good document: a quorum's, or in an outage a node's or the cache's.
   * @param {{ timeout?: number } | number} options The timeout in milliseconds. By default, there is no limit.
   * @returns {Promise<T>} The value.
   * @throws {AviaryError} `unauthenticated`, `forbidden`, `certificate`, `closed`, or `unavailable` after the timeout.
   */
  async loaded(options = {}) {
    const timeout = typeof options === 'number' ? options : options.timeout ?? Infinity
    const waiting = following(this.loading.signal)
    abortAfter(waiting, timeout, new AviaryError('unavailable', `${this.source.path} was not loaded in time: it does not exist, the decoder refuses it, or no node answers.`))
    await new Promise(resolve => onAbort(waiting.signal, () => resolve(null)))
    if (this.phase === 'starting') throw waiting.signal.reason
    return this.value
  }

  /**
   * Stops following. The value stays.
   * @returns {Promise<void>}
   */
  close() {
    this.end.abort(new AviaryError('closed', 'The configuration object was closed.'))
    return this.running
  }

  /** @private @param {import('./bell.js').Bell} bell @param {string} [file] */
  async run(bell, file) {
    const { signal } = this.end
    if (file) {
      const { path, values } = this.source
      const warn = (/** @type {string} */ message) => this.warn('cache', message)
      const files = readyFiles ?? await loadFiles().catch(() => warn('A cache file needs Node.'))
      if (files) this.cache = new Cache(files, file, { endpoints: this.sender.nodes.join(), path, values }, warn)
      const cached = this.cache?.load()
      if (cached) this.accept(cached)
    }
    do {
      await this.follow(bell).catch(error => signal.aborted || this.fail(error))
      await sleep(pauseAfterRefusal, signal)
    } while (!signal.aborted)
    this.sender.resources.delete(this)
  }

  /** @private @param {import('./bell.js').Bell} bell */
  async follow(bell) {
    const { path, target, values } = this.source
    const { signal } = this.end
    const onTrouble = () => {
      this.isGood = false
      this.ensemble = null
    }
    const onOutage = async () => {
      onTrouble()
      if (this.phase === 'starting') await this.startStale()
    }
    let sent = stopwatch()
    const onAttempt = () => { sent = stopwatch() }
    const reader = new Reader(this.sender, target, { query: { values }, signal, onOutage, onAttempt, onRefusedToken: onTrouble })
    let isAccepted = false
    for await (const zxid of bell.changes(path, signal)) {
      // The stream vouches for the value only while no ring is open.
      const ageAtRing = this.age()
      const sinceRing = stopwatch()
      this.age = () => ageAtRing + sinceRing()
      const isNew = await reader.read(zxid)
      this.age = sent
      if (isNew && reader.state) {
        isAccepted = await this.adopt(await this.stateOf(reader.state), 'confirmed')
      } else if (isNew) {
        isAccepted = this.isGood = false
        this.warn('no-node', `${path} does not exist.`)
        if (this.phase !== 'confirmed') this.cache?.discard()
        if (this.phase === 'starting') this.show(this.source.fallback, '')
      }
      this.isGood = isAccepted && !signal.aborted
      this.age = () => Math.min(sent(), bell.ageFor(path)())
    }
  }

  /** @private */
  async startStale() {
    const { target, values } = this.source
    const reads = await Promise.allSettled(this.sender.known.all.map(async node => {
      const request = { nodes: [node], query: { values, consistency: 'local' }, timeout: 0, signal: this.end.signal }
      const { text, zxid } = await this.sender.send(target, request)
      return this.stateOf({ content: new PatchedText(text), zxid }, [node])
    }))
    const local = reads.flatMap(read => read.status === 'fulfilled' ? [read.value] : [])
    for (const state of newestFirst(local, this.cache?.load() ?? null)) {
      if (await this.adopt(state, 'stale')) return
    }
  }

  /** @private @param {{ content: PatchedText, zxid: string }} answer @param {string[]} [nodes] @returns {Promise<State>} */
  async stateOf({ content, zxid }, nodes) {
    const ensemble = this.cache ? await this.ensembleAt(zxid, nodes) : null
    return { document: this.documents.decode(this.source.path, content, this.source.values), text: content.text, zxid, ensemble }
  }

  /**
   * The ensemble's name. It is read once for each epoch. A lower zxid also hints at another ensemble.
   * @private
   * @param {string} zxid
   * @param {string[]} [nodes]
   * @returns {Promise<string | null>}
   */
  async ensembleAt(zxid, nodes) {
    let name = this.ensemble?.name ?? null
    if (nodes || !this.ensemble?.zxid.startsWith(zxid.slice(0, 8)) || zxid < this.ensemble.zxid) {
      // A token for a few folders may not read the name. The endpoints then identify the ensemble.
      const node = await this.sender.send('/v1/node', { nodes, spreads: !nodes, timeout: 0, signal: this.end.signal }).catch(() => null)
      name = node?.json.ensemble ?? null
    }
    this.ensemble = nodes ? null : { name, zxid }
    return name
  }

  /** @private @param {State} state @param {'stale' | 'confirmed'} phase @returns Whether the state is good. */
  async adopt(state, phase) {
    this.end.signal.throwIfAborted()
    this.isGood = phase === 'confirmed'
    const before = this.shown
    const isAccepted = this.accept(state)
    if (!isAccepted) {
      this.isGood = false
      // If the decoder refuses a quorum's first document, the cache has the last good one.
      if (this.phase !== 'starting' || phase !== 'confirmed' || !before) return false
    }
    // The cache was taken before a callback could exist.
    if (this.phase === 'starting' && this.shown === before) this.announce()
    this.phase = phase
    if (isAccepted && state.text) await this.cache?.save(state)
    this.loading.abort()
    return isAccepted
  }

  /** @private @param {State} state @returns Whether the decoder accepts it. */
  accept({ document, text }) {
    try {
      const json = text?.trim() ?? stringify(document)
      if (this.shown === (this.showsText ? json : stringify(document))) return true
      this.show(this.decoded(document), json)
      this.showsText = Boolean(text)
      return true
    } catch (error) {
      this.warn('bad-document', `The decoder refuses ${this.source.path}: ${error}`)
      return false
    }
  }

  /** @private @param {any} document */
  decoded(document) {
    const { decode, fill, fallback } = this.source
    return decode(fill ? filled(document, fallback) : document)
  }

  /** @private @param {T} value @param {string} json */
  show(value, json) {
    if (json === this.shown) return
    this.value = value
    this.shown = json
    this.announce()
  }

  /** @private */
  announce() {
    const { value } = this
    for (const callback of [...this.callbacks]) {
      new Promise(resolve => resolve(callback(value))).catch(error => this.warn('callback', `A callback for ${this.source.path} has failed: ${error}`))
    }
  }

  /** @private @param {AviaryError} error */
  fail(error) {
    this.isGood = false
    // A new protected child also gives 403, and does not spoil the last good value.
    if (error.status === 401 || error.status === 403 && this.phase === 'starting') {
      // A JWT also expires during its issuer's outage.
      if (error.problem.check !== 'expired') this.cache?.discard()
      if (this.phase === 'starting') this.show(this.source.fallback, '')
    }
    this.loading.abort(error)
    this.sender.onTrouble(error)
  }

  /** @private @param {string} code @param {string} message */
  warn(code, message) { this.sender.onTrouble(new AviaryError(code, message)) }
}
