// Locks, elections and registrations. Each has a session of its own.

import { AviaryError, expecting } from './error.js'
import { enveloped, escapePath } from './exchange.js'
import { Session } from './session.js'
import { following, sleep } from './time.js'

/** @typedef {{ sender: import('./sender.js').Sender, bell: import('./bell.js').Bell }} Client */
/** @typedef {{ sessionTimeout?: number, signal?: AbortSignal }} Options */
/**
 * @typedef {object} Lock
 * @property {boolean} held True only if no other client can have got the lock by an expiry.
 * @property {AbortSignal} signal Is aborted when the lock is lost, or could expire soon.
 * @property {string} fence Lets a write succeed only while the lock is held.
 * @property {string} zxid Is higher for each new holder.
 */

const current = { consistency: 'linearizable' }

/**
 * Waits until a resource is gone, or its answer is as wanted.
 * @param {Client} client
 * @param {string} target
 * @param {string} path The subtree on which it depends.
 * @param {AbortSignal} signal
 * @param {(json: any) => boolean} isWanted
 */
async function until({ sender, bell }, target, path, signal, isWanted = () => false) {
  for (const changes = bell.changes(path, signal); await changes.next();) {
    const answer = await sender.persist(target, { query: current, signal }).catch(expecting('no-node'))
    if (!answer || isWanted(answer.json)) return void await changes.return(null)
  }
}

/**
 * @template T
 * @param {Client} client
 * @param {'locks' | 'elections'} kind
 * @param {string} path
 * @param {object} body
 * @param {Options} options
 * @param {(lock: Lock) => T | Promise<T>} work
 * @returns {Promise<T>}
 */
export async function hold(client, kind, path, body, options, work) {
  const target = `/v1/${kind}${escapePath(path)}`
  for (let isAgain = false; ; isAgain = true) {
    const session = await Session.open(client.sender, options.sessionTimeout, options.signal, isAgain)
    const waiting = following(options.signal, session.signal)
    try {
      const entry = await acquire(client, target, path, body, session, waiting.signal).catch(expecting('session-expired'))
      if (entry) return await guard(client, path, entry, session, work)
    } finally {
      waiting.abort()
      await session.close()
    }
  }
}

/**
 * @param {Client} client
 * @param {string} target
 * @param {string} path
 * @param {object} body
 * @param {Session} session
 * @param {AbortSignal} signal
 */
async function acquire(client, target, path, body, session, signal) {
  for (;;) {
    const { status, json: entry } = await client.sender.persist(target, { method: 'POST', repeatable: true, body, headers: session.headers, signal })
    if (status === 201) {
      // This program may have been paused since the node has answered.
      while (session.remaining < session.timeout / 2) {
        signal.throwIfAborted()
        await session.renew()
      }
      return entry
    }
    // Asking for the lock again would be a write.
    await until(client, target, path, signal, state => !(state.queue ?? state.candidates).some((/** @type {any} */ each) => each.token === entry.token))
  }
}

/**
 * @template T
 * @param {Client} client
 * @param {string} path
 * @param {{ token: string, zxid: string }} entry
 * @param {Session} session
 * @param {(lock: Lock) => T | Promise<T>} work
 */
async function guard(client, path, { token, zxid }, session, work) {
  const lost = new AbortController()
  const { signal } = lost
  const lose = (/** @type {string} */ reason) => lost.abort(new AviaryError('lock-lost', `${path} is no longer held: ${reason}`, { outcome: 'unknown' }))
  const check = () => {
    if (session.remaining < session.timeout / 6) lose(session.signal.reason?.message ?? 'no leader has renewed its session in time.')
    return !signal.aborted
  }
  const timer = setInterval(check, 100)
  const znode = `${path}/${token}`
  until(client, '/v1/znodes' + escapePath(znode), znode, signal).then(() => lose('its entry was deleted.'), error => lose(error.message))
  try {
    const result = await work({ get held() { return check() }, signal, zxid, fence: `${escapePath(path)};${token}` })
    if (!check()) throw signal.reason
    return result
  } finally {
    clearInterval(timer)
    lose('it was released.')
  }
}

/** @param {Client} client @param {string} path @param {unknown} value @param {Options & { acl?: import('./exchange.js').ACL }} options */
export async function register(client, path, value, options) {
  const { body, headers: kind } = enveloped(value, options.acl)
  const { sender } = client
  const target = '/v1/znodes' + escapePath(path)
  const end = following(options.signal)
  const put = (/** @type {Session} */ { headers, signal }, condition = {}) => sender.send(target, {
    method: 'PUT', repeatable: true, body, signal, query: { mode: 'ephemeral', parents: true }, headers: { ...headers, ...kind, ...condition },
  })

  async function enter() {
    const session = await Session.open(sender, options.sessionTimeout, end.signal)
    await put(session).catch(error => session.close().then(() => { throw error }))
    return session
  }

  /** @param {Session} session */
  async function keep(session) {
    for (; !end.signal.aborted; await sleep(1000, end.signal)) {
      const waiting = following(end.signal, session.signal)
      try {
        if (session.signal.aborted) {
          session = await enter()
        } else {
          await until(client, target, path, waiting.signal)
          // If another program has taken the znode over, it stays with that one.
          await put(session, { 'If-None-Match': '*' }).catch(expecting('precondition-failed'))
        }
      } catch (error) {
        if (!end.signal.aborted) sender.onTrouble(/** @type {AviaryError} */ (error))
      }
      waiting.abort()
    }
    await session.close()
  }

  const keeping = keep(await enter())
  return {
    close() {
      end.abort()
      return keeping
    },
  }
}
