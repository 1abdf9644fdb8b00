// A client for Aviary, for browsers and Node. Durations are milliseconds.

import { Bell } from './client/bell.js'
import { Config } from './client/config.js'
import { hold } from './client/coordination.js'
import { AviaryError, expecting } from './client/error.js'
import { enveloped, escapePath, isRaw, requireValue } from './client/exchange.js'
import { IdleSessions } from './client/idle-sessions.js'
import { Documents, LongNumber } from './client/json.js'
import { refuseEmptyConditions, refuseGaps, refuseUnknown } from './client/options.js'
import { register } from './client/registration.js'
import { pauseAfter } from './client/retries.js'
import { Sender } from './client/sender.js'
import { Session } from './client/session.js'
import { events, leaders, states, subscription } from './client/subscriptions.js'
import { onAbort, sleep } from './client/time.js'
import { znodeOf } from './client/znode.js'

export { AviaryError, LongNumber, sleep }

/** @typedef {import('./client/znode.js').Stat} Stat */
/** @typedef {{ path: string, text?: string, bytes: Uint8Array, stat: Stat, tag: string }} Znode */
/** @typedef {{ zxid: string, path?: string, stat?: Stat, results?: { op: string, path: string }[] }} Written */
/**
 * @typedef {{ op: 'check' | 'create' | 'set' | 'put' | 'delete', path: string, text?: string, base64?: string,
 *   version?: number, ifMatch?: string, parents?: boolean, sequential?: boolean, mode?: string, ttl?: string,
 *   acl?: ACL }} Operation
 */
/**
 * @typedef {{ zxid: string, type: 'created' | 'changed' | 'deleted' | 'children' | 'acl', path: string,
 *   text?: string, base64?: string, stat?: Stat, forgotten?: boolean }} Event
 */
/** @typedef {{ local?: boolean, signal?: AbortSignal }} Reading `local` needs no quorum, but may be a moment old. */
/** @typedef {{ ifMatch?: string, fence?: string, session?: Session, acl?: ACL, signal?: AbortSignal }} Writing */
/** @typedef {import('./client/exchange.js').ACL} ACL */
/** @typedef {{ values?: 'text' | 'exact' }} Form With `exact`, every value keeps its type. `text` is a view with strings, only for reading. */
/** @typedef {import('./client/coordination.js').Lock} Lock */
/** @typedef {import('./client/coordination.js').Options} Holding */
/** @typedef {import('./client/exchange.js').Request} Request */

/**
 * A client of one ensemble. Besides the errors that it names, each call can fail with an `AviaryError` whose code is
 * `unavailable`, `unauthenticated`, `forbidden`, `certificate`, `origin`, `bad-path` or `closed`, or with the reason of its signal.
 */
export class Aviary {
  /**
   * Sends nothing yet.
   * @param {import('./client/sender.js').Options | string | string[]} [options] Or only the nodes.
   * @throws {TypeError | AviaryError} For a malformed address or token.
   */
  constructor(options = {}) {
    this.sender = new Sender(typeof options === 'string' || Array.isArray(options) ? { nodes: options } : options)
    this.bell = new Bell(this.sender)
    this.idle = new IdleSessions()
    /** @private */
    this.documents = new Documents()
  }

  /**
   * Ends all requests, subscriptions, registrations and sessions. Locks are lost.
   * @returns {Promise<void>} Within 3 s, and without an error.
   */
  close() { return this.sender.close() }

  /**
   * Follows a document in the background, and keeps its last good value.
   * @template [T=any]
   * @param {string} path
   * @param {import('./client/config.js').Options<T>} options `default` is the value until there is a document. `decode`
   *   makes the value, and throws to refuse a document. `cache` names a file for a start without nodes.
   * @returns {Config<T>} At once.
   * @throws {AviaryError} Only `bad-path`.
   */
  config(path, options = {}) { return new Config(this, this.documents, path, options) }

  /**
   * Any request of the HTTP interface, such as `/v1/cluster`.
   * @param {string} target
   * @param {Request} [request]
   * @returns The node's answer.
   * @throws {AviaryError} The node's problem.
   */
  async request(target, request) {
    refuseEmptyConditions(request?.headers ?? {})
    const { status, headers, text, json, tag, zxid, node } = await this.sender.send(target, request)
    return { status, headers: new Headers([...headers]), text, json, tag, zxid, node }
  }

  /**
   * Null if the znode does not exist.
   * @param {string} path
   * @param {Reading} [options]
   * @returns {Promise<Znode | null>}
   */
  async get(path, options) {
    const answer = await this.read('znodes', path, options, { raw: true })
    return answer && znodeOf(path, answer)
  }

  /**
   * All names, sorted; none if the znode does not exist.
   * @param {string} path
   * @param {Reading} [options]
   * @returns {Promise<string[]>}
   */
  async children(path, options) {
    /** @type {string[]} */
    const names = []
    for (let cursor = ''; cursor != null;) {
      const answer = await this.read('children', path, options, { limit: 10_000, cursor })
      names.push(...answer?.json.children ?? [])
      cursor = answer?.json.next
    }
    return names
  }

  /**
   * Creates or replaces a znode, and creates its parents. With a session, it is ephemeral.
   * @param {string} path
   * @param {string | Uint8Array} value
   * @param {Writing} [options]
   * @returns {Promise<Written>}
   * @throws {AviaryError} `precondition-failed`, `fence-lost` or `too-large`.
   */
  async set(path, value, options = {}) {
    requireValue(value)
    return this.write('PUT', 'znodes' + escapePath(path), value, options, { parents: !options.ifMatch, mode: options.session && 'ephemeral' })
  }

  /**
   * Like `set`, but fails with `node-exists`. `sequential` appends a number to the name.
   * @param {string} path
   * @param {string | Uint8Array} value
   * @param {Writing & { sequential?: boolean }} [options]
   * @returns {Promise<Written>} Its `path` has the final name.
   * @throws {AviaryError} `node-exists`, `fence-lost` or `too-large`.
   */
  async create(path, value = '', options = {}) {
    const query = { name: path.split('/').pop(), parents: true, sequential: options.sequential, mode: options.session && 'ephemeral' }
    return this.write('POST', 'znodes' + escapePath(path).replace(/\/[^/]*$/, ''), value, options, query)
  }

  /**
   * Deletes a znode, or with `recursive` a subtree.
   * @param {string} path
   * @param {Writing & { recursive?: boolean }} [options]
   * @returns {Promise<Written>}
   * @throws {AviaryError} `no-node`, `not-empty`, `precondition-failed` or `fence-lost`.
   */
  async delete(path, options = {}) {
    return this.write('DELETE', 'znodes' + escapePath(path), undefined, options, { recursive: options.recursive })
  }

  /**
   * Applies all operations, or none.
   * @param {Operation[]} operations
   * @param {Writing} [options]
   * @returns {Promise<Written>} With one of `results` for each operation.
   * @throws {AviaryError} The problem of the operation that has failed.
   */
  async transaction(operations, options) {
    operations.forEach(refuseGaps)
    const withParents = operations.map(each => ['create', 'put'].includes(each.op) ? { parents: true, ...each } : each)
    return this.write('POST', 'transactions', { operations: withParents }, options)
  }

  /**
   * A subtree as one object; null if it does not exist.
   * @param {string} path
   * @param {Reading & Form} [options]
   * @returns {Promise<{ value: any, tag: string, zxid: string } | null>}
   */
  async getDocument(path, options) {
    const { values = this.sender.values, ...reading } = options ?? {}
    const answer = await this.read('documents', path, reading, { values })
    return answer && { value: this.documents.decode(path, answer.text, values), tag: answer.tag, zxid: answer.zxid }
  }

  /**
   * Replaces a subtree. To delete znodes, it needs `ifMatch`.
   * @param {string} path
   * @param {object} value
   * @param {Writing & Form} [options]
   * @returns {Promise<Written>}
   * @throws {AviaryError} `precondition-failed` or `fence-lost`; a `TypeError` for what JSON cannot hold.
   */
  async putDocument(path, value, options) { return this.writeDocument('PUT', path, value, options) }

  /**
   * Merges changes into a subtree; null deletes.
   * @param {string} path
   * @param {object} changes
   * @param {Writing & Form} [options]
   * @returns {Promise<Written>}
   * @throws {AviaryError} `precondition-failed` or `fence-lost`; a `TypeError` for what JSON cannot hold.
   */
  async patchDocument(path, changes, options) { return this.writeDocument('PATCH', path, changes, options) }

  /**
   * Changes a value with compare-and-set, and starts again after a conflict.
   * @param {string} path
   * @param {(old: Znode | null) => string | Uint8Array | Promise<string | Uint8Array>} change Gets null for a missing znode.
   * @param {{ fence?: string, signal?: AbortSignal }} options
   * @returns {Promise<Written>}
   * @throws The error of `change` or of `set`.
   */
  update(path, change, options = {}) {
    return untilWritten(options.signal, async () => {
      const old = await this.get(path, { signal: options.signal })
      const value = await change(old)
      requireValue(value)
      if (!old) return this.create(path, value, options).catch(conflict('node-exists'))
      return this.set(path, value, { ...options, ifMatch: old.tag }).catch(conflict('precondition-failed', 'no-node'))
    })
  }

  /**
   * Like `update`, for a document. Members that the result lacks are deleted.
   * @param {string} path
   * @param {(document: any) => object | Promise<object>} change Gets null for a missing document.
   * @param {Form & { fence?: string, signal?: AbortSignal }} options
   * @returns {Promise<Written>}
   * @throws The error of `change` or of `putDocument`.
   */
  updateDocument(path, change, options = {}) {
    return untilWritten(options.signal, async () => {
      const old = await this.getDocument(path, { values: this.formOfWrite(options), signal: options.signal })
      const value = await change(old && old.value)
      if (value == null) throw new TypeError('The function must return the new document.')
      return this.putDocument(path, value, { ...options, ifMatch: old?.tag ?? '"0"' }).catch(conflict('precondition-failed'))
    })
  }

  /**
   * A document now and after each change, and null while it does not exist. It never goes back.
   * @param {string} path
   * @param {Form & { signal?: AbortSignal }} options
   * @returns {AsyncGenerator<any>}
   */
  live(path, { values = this.sender.values, signal, ...others } = {}) {
    refuseUnknown(others)
    return subscription(this, signal, end => states(this, path, values, content => this.documents.decode(path, content, values), end))
  }

  /**
   * Every change after the zxid `since`, or after the loop has begun, once and in order. Fails with
   * `cursor-expired` if the history no longer has the next one.
   * @param {string} path
   * @param {{ since?: string, scope?: 'node' | 'children' | 'subtree', signal?: AbortSignal }} options
   * @returns {AsyncGenerator<Event>}
   */
  events(path, { since, scope = 'subtree', signal, ...others } = {}) {
    refuseUnknown(others)
    return subscription(this, signal, end => events(this, path, { since, scope }, end))
  }

  /**
   * Opens a session, which owns ephemeral znodes and renews itself.
   * @param {{ timeout?: number, signal?: AbortSignal }} options The session's timeout is 20 s by default. The signal closes it.
   * @returns {Promise<Session>}
   */
  async session({ timeout, signal, ...others } = {}) {
    refuseUnknown(others)
    const session = await Session.open(this.sender, timeout, signal)
    onAbort(session.signal, onAbort(signal, () => session.close()))
    return session
  }

  /**
   * Waits for a lock, does the work, and releases the lock. `wait` limits the wait, and `queue: false` asks only once.
   * The signal ends the wait, or aborts `lock.signal`.
   * @template T
   * @param {string} path
   * @param {(lock: Lock) => T | Promise<T>} work
   * @param {Holding & { shared?: boolean, queue?: boolean, value?: string, wait?: number }} options
   * @returns {Promise<T>} The result of the work.
   * @throws {AviaryError} `held` after the wait, or `lock-lost` with the work's error as its `cause`.
   */
  lock(path, work, { shared, queue, value, ...options } = {}) {
    return hold(this, 'locks', path, { mode: shared ? 'shared' : 'exclusive', queue, value }, options, work)
  }

  /**
   * Like `lock`, for an election.
   * @template T
   * @param {string} path
   * @param {string} value
   * @param {(lock: Lock) => T | Promise<T>} work
   * @param {Holding & { wait?: number }} [options]
   * @returns {Promise<T>} The result of the work.
   * @throws {AviaryError} `held` after the wait, or `lock-lost` with the work's error as its `cause`.
   */
  elect(path, value, work, options = {}) { return hold(this, 'elections', path, { value }, options, work) }

  /**
   * The value of an election's leader.
   * @param {string} path
   * @param {Reading} [options]
   * @returns {Promise<string | null>}
   */
  async leader(path, options) { return (await this.read('elections', path, options))?.json.leader?.text ?? null }

  /**
   * The value of an election's leader, now and after each change.
   * @param {string} path
   * @param {{ signal?: AbortSignal }} options
   * @returns {AsyncGenerator<string | null>} Null while there is no leader.
   */
  leaders(path, { signal, ...others } = {}) {
    refuseUnknown(others)
    return subscription(this, signal, end => leaders(this, path, end))
  }

  /**
   * Keeps an ephemeral znode until `close()`, and creates it again after an expiry.
   * @param {string} path
   * @param {string | Uint8Array} value
   * @param {Holding & { acl?: ACL }} [options]
   * @returns The registration, once the znode exists. It waits through an outage.
   * @throws {AviaryError} As `set` does.
   */
  register(path, value = '', options = {}) { return register(this, path, value, options) }

  /** @private @param {string} resource @param {string} path @param {Reading} options */
  async read(resource, path, { local, signal, ...others } = {}, query = {}) {
    refuseUnknown(others)
    const request = { query: { ...query, consistency: local ? 'local' : 'linearizable' }, signal, wantsBytes: 'raw' in query }
    return this.sender.send(`/v1/${resource}${escapePath(path)}`, request).catch(expecting('no-node'))
  }

  /** @private @param {string} method @param {string} path @param {object} value @param {Writing & Form} options */
  writeDocument(method, path, value, options = {}) {
    const body = isRaw(value) ? value : this.documents.encode(path, value, method === 'PUT')
    return this.write(method, 'documents' + escapePath(path), body, options, { values: this.formOfWrite(options) })
  }

  /**
   * A value that was read as text would lose its type.
   * @private
   * @param {Form} options
   */
  formOfWrite({ values = this.sender.values }) {
    if (values !== 'exact') throw new TypeError(`A document is written with values: 'exact', not '${values}'.`)
    return values
  }

  /** @private @param {string} method @param {string} target @param {unknown} body @param {Writing} options @returns {Promise<Written>} */
  async write(method, target, body, options = {}, query = {}) {
    const { ifMatch, fence, session, acl, signal, ...others } = options
    refuseEmptyConditions(options)
    refuseUnknown(Object.fromEntries(Object.entries(others).filter(([name]) => !(['sequential', 'recursive', 'values'].includes(name) && name in query))))
    const isValue = target.startsWith('znodes') && method !== 'DELETE'
    const content = enveloped(body, isValue ? acl : undefined)
    if (acl && !isValue) query = { ...query, acl: JSON.stringify(acl) }
    const headers = { 'If-Match': ifMatch, 'Aviary-Fence': fence, ...session?.headers, ...content.headers }
    const request = { method, body: content.body, query, headers, signal, once: true, mayUseSlot: true }
    const { json, zxid } = await this.sender.send('/v1/' + target, request)
    return { ...json, zxid }
  }
}

/**
 * Like `expecting`, but only for a write that has certainly changed nothing.
 * @param {string[]} codes
 */
const conflict = (...codes) => (/** @type {AviaryError} */ error) => {
  if (error?.outcome !== 'not-applied') throw error
  return expecting(...codes)(error)
}

/** @param {AbortSignal | undefined} signal @param {() => Promise<Written | null>} attempt Gives null after a conflict. */
async function untilWritten(signal, attempt) {
  for (let round = 0; ; round++) {
    const written = await attempt()
    if (written) return written
    await sleep(pauseAfter(round) / 10, signal)
  }
}
