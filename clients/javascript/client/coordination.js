// Locks and elections. Each has a session of its own.

import { AviaryError, expecting } from './error.js'
import { escapePath } from './exchange.js'
import { warnOfUnknown } from './options.js'
import { allowance, pauseAfter } from './retries.js'
import { Session } from './session.js'
import { abortAfter, following, onAbort, sleep, stopwatch } from './time.js'

/** @typedef {{ sender: import('./sender.js').Sender, bell: import('./bell.js').Bell }} Client */
/** @typedef {{ sessionTimeout?: number, signal?: AbortSignal }} Options */
/**
 * @typedef {object} Lock
 * @property {boolean} held True only if no other client can have got the lock by an expiry.
 * @property {AbortSignal} signal Is aborted when the lock is lost or could expire soon, and when the call is cancelled.
 * @property {string} fence Lets a write succeed only while the lock is held.
 * @property {string} zxid Is higher for each new holder.
 */

const current = { consistency: 'linearizable' }
/** The part of the allowance that is for leaving the queue. */
const timeToLeave = 1000

/**
 * Waits until a znode is gone.
 * @param {Client} client
 * @param {string} path
 * @param {AbortSignal} signal Abort it in the end.
 */
export async function untilGone({ sender, bell }, path, signal) {
  for (const changes = bell.changes(path, signal); await changes.next();) {
    if (!await sender.persist('/v1/znodes' + escapePath(path), { query: current, signal }).catch(expecting('no-node'))) return
  }
}

/**
 * @template T
 * @param {Client} client
 * @param {'locks' | 'elections'} kind
 * @param {string} path
 * @param {{ mode?: string, queue?: boolean, value?: string }} body
 * @param {Options & { wait?: number }} options
 * @param {(lock: Lock) => T | Promise<T>} work
 * @returns {Promise<T>}
 */
export async function hold(client, kind, path, body, { sessionTimeout, signal, wait, ...others }, work) {
  warnOfUnknown(others)
  const { sender } = client
  const target = `/v1/${kind}${escapePath(path)}`
  const inQueue = wait ?? (body.queue === false ? 0 : Infinity)
  // A contender that does not queue makes an ordinary call.
  const limit = inQueue || sender.timeout
  const [patience, elapsed] = [following(signal, sender.closed), stopwatch()]
  abortAfter(patience, limit + allowance - timeToLeave, new AviaryError('unavailable', `No leader has answered in time for ${path}.`))
  const onQueued = () => abortAfter(patience, inQueue - elapsed(), new AviaryError('held', `${path} is held by another client.`))
  try {
    for (;;) {
      const session = await Session.open(sender, sessionTimeout, patience.signal, true)
      const waiting = following(patience.signal, session.signal)
      let entry
      try {
        entry = await acquire(client, { target, path, body, onQueued }, session, waiting.signal).catch(expecting('session-expired', 'zxid-diverged'))
        if (entry) return await guard(client, path, entry, session, signal, work)
      } finally {
        waiting.abort()
        await session.close({ timeout: entry ? allowance : Math.min(allowance, Math.max(timeToLeave, limit + allowance - elapsed())) })
      }
    }
  } finally {
    patience.abort()
  }
}

/**
 * @param {Client} client
 * @param {{ target: string, path: string, body: object, onQueued: () => void }} contest
 * @param {Session} session
 * @param {AbortSignal} signal
 */
async function acquire({ sender, bell }, { target, path, body, onQueued }, session, signal) {
  for (;;) {
    const { status, zxid, json: entry } = await sender.persist(target, { method: 'POST', repeatable: true, body, headers: session.headers, signal })
    if (status === 201) {
      // This program may have been paused since the node has answered.
      for (let round = 0; session.remaining < session.timeout / 2; round++) {
        await sleep(pauseAfter(round), signal)
        signal.throwIfAborted()
      }
      return entry
    }
    onQueued()
    // Asking for the lock again would be a write, and the whole queue can be long.
    let seen = zxid
    for await (const changed of bell.changes(path, signal)) {
      if (changed > seen) seen = changed
      const answer = await sender.persist(`/v1/locks${escapePath(`${path}/${entry.token}`)}`, { headers: { 'Aviary-Min-Zxid': seen }, signal })
        .catch(error => { if (error?.status !== 404) throw error })
      if (answer?.json.position == null) break
    }
  }
}

/**
 * @template T
 * @param {Client} client
 * @param {string} path
 * @param {{ token: string, zxid: string }} entry
 * @param {Session} session
 * @param {AbortSignal | undefined} cancelled Tells the work to stop. The lock is kept until it has.
 * @param {(lock: Lock) => T | Promise<T>} work
 */
async function guard(client, path, { token, zxid }, session, cancelled, work) {
  const lost = new AbortController()
  const [stop, caller] = [following(lost.signal), following(lost.signal, cancelled)]
  const { signal } = stop
  // A signal from `AbortSignal.timeout` limits only the wait.
  onAbort(caller.signal, () => { if (caller.signal.reason?.name !== 'TimeoutError') stop.abort(caller.signal.reason) })
  const lose = (/** @type {string} */ reason) => {
    lost.abort(new AviaryError('lock-lost', `${path} is no longer held: ${reason}`, { outcome: 'unknown' }))
    session.abandon()
  }
  const check = () => {
    if (session.remaining < session.timeout / 6) lose(session.signal.reason?.message ?? 'no leader has renewed its session in time.')
    return !lost.signal.aborted
  }
  const timer = setInterval(check, 100)
  onAbort(lost.signal, () => clearInterval(timer))
  onAbort(session.signal, check)
  const znode = `${path}/${token}`
  untilGone(client, znode, lost.signal).then(() => lose('its entry was deleted.'), error => lose(error.message))
  try {
    const result = await work({ get held() { return check() && !signal.aborted }, signal, zxid, fence: `${escapePath(path)};${token}` })
    if (!check()) throw lost.signal.reason
    return result
  } catch (error) {
    if (error instanceof AviaryError && error.code === 'fence-lost') {
      // The refusal can arrive before the news of the deletion. But the fence may also be another lock's.
      await client.sender.send('/v1/znodes' + escapePath(znode), { query: current, signal: lost.signal }).catch(failure => lose(failure.message))
    }
    if (check() || error === lost.signal.reason) throw error
    throw Object.assign(new AviaryError('lock-lost', lost.signal.reason.message, { outcome: 'unknown' }), { cause: error })
  } finally {
    lose('it was released.')
  }
}
