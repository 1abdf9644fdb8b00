// A client for Aviary, for browsers and Node. Durations are milliseconds.

import { Bell } from './client/bell.js'
import { hold, register } from './client/coordination.js'
import { AviaryError, expecting } from './client/error.js'
import { enveloped, escapePath } from './client/exchange.js'
import { Sender } from './client/sender.js'
import { Session } from './client/session.js'
import { sleep } from './client/time.js'

export { AviaryError, sleep }

/**
 * @typedef {{ czxid: string, mzxid: string, pzxid: string, ctime: number, mtime: number, version: number,
 *   cversion: number, aversion: number, dataLength: number, numChildren: number, mode: string,
 *   ephemeralOwner: string | null, ttlMs: number | null }} Stat
 */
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
/** @typedef {{ values?: 'text' | 'json' | 'exact' }} Form With `json`, numbers, booleans and arrays are not strings. With `exact` on the write and the read, every value keeps its type. */
/** @typedef {import('./client/coordination.js').Lock} Lock */
/** @typedef {import('./client/coordination.js').Options} Holding */
/** @typedef {import('./client/exchange.js').Request} Request */

export class Aviary {
  /** @param {import('./client/sender.js').Options} [options] */
  constructor(options = {}) {
    this.sender = new Sender(options)
    this.bell = new Bell(this.sender)
  }

  /**
   * Any request of the HTTP interface, such as `/v1/cluster`.
   * @param {string} target
   * @param {Request} [request]
   */
  request(target, request) { return this.sender.send(target, request) }

  /**
   * Null if the znode does not exist.
   * @param {string} path
   * @param {Reading} [options]
   * @returns {Promise<Znode | null>}
   */
  async get(path, options) {
    const answer = await this.read('znodes', path, options)
    if (!answer) return null
    const { text, base64, stat } = answer.json
    const bytes = base64 ? Uint8Array.from(atob(base64), each => each.charCodeAt(0)) : new TextEncoder().encode(text ?? '')
    return { path, text: base64 ? undefined : text ?? '', bytes, stat, tag: answer.tag }
  }

  /**
   * All names, sorted; none if the znode does not exist.
   * @param {string} path
   * @param {Reading} [options]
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
   */
  async set(path, value, options = {}) {
    if (value == null) throw new TypeError("The value is missing. An empty one is ''.")
    return this.write('PUT', 'znodes' + escapePath(path), value, options, { parents: !options.ifMatch, mode: options.session && 'ephemeral' })
  }

  /**
   * Like `set`, but fails with `node-exists`. `sequential` appends a number to the name.
   * @param {string} path
   * @param {string | Uint8Array} value
   * @param {Writing & { sequential?: boolean }} [options]
   */
  async create(path, value = '', options = {}) {
    const query = { name: path.split('/').pop(), parents: true, sequential: options.sequential, mode: options.session && 'ephemeral' }
    return this.write('POST', 'znodes' + escapePath(path).replace(/\/[^/]*$/, ''), value, options, query)
  }

  /** @param {string} path @param {Writing & { recursive?: boolean }} [options] */
  async delete(path, options = {}) {
    return this.write('DELETE', 'znodes' + escapePath(path), undefined, options, { recursive: options.recursive })
  }

  /**
   * Applies all operations, or none.
   * @param {Operation[]} operations
   * @param {Writing} [options]
   */
  transaction(operations, options) { return this.write('POST', 'transactions', { operations }, options) }

  /**
   * A subtree as one object; null if it does not exist.
   * @param {string} path
   * @param {Reading & Form} [options]
   * @returns {Promise<{ value: any, tag: string, zxid: string } | null>}
   */
  async getDocument(path, options) {
    const answer = await this.read('documents', path, options, { values: options?.values })
    return answer && { value: answer.json, tag: answer.tag, zxid: answer.zxid }
  }

  /**
   * Replaces a subtree. To delete znodes, it needs `ifMatch`.
   * @param {string} path
   * @param {object} value
   * @param {Writing & Form} [options]
   */
  async putDocument(path, value, options) { return this.write('PUT', 'documents' + escapePath(path), value, options, { values: options?.values }) }

  /**
   * Merges changes into a subtree; null deletes.
   * @param {string} path
   * @param {object} changes
   * @param {Writing & Form} [options]
   */
  async patchDocument(path, changes, options) { return this.write('PATCH', 'documents' + escapePath(path), changes, options, { values: options?.values }) }

  /**
   * A document now and after each change, and null while it does not exist. It never goes back.
   * @param {string} path
   * @param {Form & { signal?: AbortSignal }} options
   * @returns {AsyncGenerator<any>}
   */
  async * live(path, { values, signal } = {}) {
    const changes = this.bell.changes(path, signal)
    const request = { query: { consistency: 'linearizable', values }, signal }
    try {
      for (let tag = ''; await changes.next();) {
        const answer = await this.sender.persist('/v1/documents' + escapePath(path), { ...request, headers: { 'If-None-Match': tag || null } })
          .catch(expecting('no-node'))
        if (answer ? answer.status === 304 : tag === '"0"') continue
        tag = answer?.tag ?? '"0"'
        yield answer && answer.json
      }
    } finally {
      await changes.return(null)
    }
  }

  /**
   * Every change after the zxid `since`, or after the loop has begun, once and in order. Fails with
   * `cursor-expired` if the history no longer has the next one.
   * @param {string} path
   * @param {{ since?: string, scope?: 'node' | 'children' | 'subtree', signal?: AbortSignal }} options
   * @returns {AsyncGenerator<Event>}
   */
  async * events(path, { since, scope = 'subtree', signal } = {}) {
    for await (const zxid of this.bell.changes(path, signal)) {
      for (let isBehind = true, tries = 0; isBehind;) {
        const { json } = await this.sender.persist('/v1/events', { query: { path, scope, since, include: 'value' }, signal })
        since = json.next
        yield * json.events
        // The stream may come from a node that is ahead of this one.
        isBehind = json.more || json.next < zxid
        if (isBehind && !json.more) await sleep(Math.min(1000, 20 * ++tries), signal)
      }
    }
  }

  /** @param {{ timeout?: number }} options */
  session({ timeout } = {}) { return Session.open(this.sender, timeout) }

  /**
   * Waits for a lock, does the work, and releases the lock. Fails with `lock-lost` if it was lost
   * meanwhile. The signal ends the wait; with `queue: false`, it fails with `held` instead of waiting.
   * @template T
   * @param {string} path
   * @param {(lock: Lock) => T | Promise<T>} work
   * @param {Holding & { shared?: boolean, queue?: boolean, value?: string }} options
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
   * @param {Holding} [options]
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
   * Keeps an ephemeral znode until `close()`, and creates it again after an expiry.
   * @param {string} path
   * @param {string | Uint8Array} value
   * @param {Holding & { acl?: ACL }} [options]
   */
  register(path, value = '', options = {}) { return register(this, path, value, options) }

  /** @private @param {string} resource @param {string} path @param {Reading} options */
  read(resource, path, { local, signal } = {}, query = {}) {
    return this.request(`/v1/${resource}${escapePath(path)}`, { query: { ...query, consistency: !local && 'linearizable' }, signal })
      .catch(expecting('no-node'))
  }

  /** @private @param {string} method @param {string} target @param {unknown} body @param {Writing} options @returns {Promise<Written>} */
  async write(method, target, body, { ifMatch, fence, session, acl, signal, ...others } = {}, query = {}) {
    // A misspelt condition must not give a write without one.
    const unknown = Object.keys(others).find(name => !(['sequential', 'recursive', 'values'].includes(name) && name in query))
    if (unknown) throw new TypeError(`There is no option ${unknown}.`)
    const isValue = target.startsWith('znodes') && method !== 'DELETE'
    const content = enveloped(body, isValue ? acl : undefined)
    if (acl && !isValue) query = { ...query, acl: JSON.stringify(acl) }
    const headers = { 'If-Match': ifMatch, 'Aviary-Fence': fence, ...session?.headers, ...content.headers }
    const { json, zxid } = await this.request('/v1/' + target, { method, body: content.body, query, headers, signal, once: true })
    return { ...json, zxid }
  }
}
