// Locks and elections. A session serves one contender at a time.

import { AviaryError, expecting } from './error.js'
import { escapePath } from './exchange.js'
import { refuseUnknown } from './options.js'
import { allowance, pauseAfter } from './retries.js'
import { Session } from './session.js'
import { Semaphore } from './semaphore.js'
import { abortAfter, following, onAbort, sleep, stopwatch } from './time.js'

/** @typedef {{ sender: import('./sender.js').Sender, bell: import('./bell.js').Bell, idle: import('./idle-sessions.js').IdleSessions }} Client */
/** @typedef {{ sessionTimeout?: number, signal?: AbortSignal }} Options */
/**
 * @typedef {object} Lock
 * @property {boolean} held True only if no other client can have got the lock by an expiry.
 * @property {AbortSignal} signal Is aborted when the lock is lost or could expire soon, and when the call is cancelled.
 * @property {string} fence Lets a write succeed only while the lock is held.
 * @property {string} zxid Is higher for each new holder.
 */

const current = { consistency: 'linearizable' }
const local = { consistency: 'local' }
/** The part of the allowance that is for leaving the queue. */
const timeToLeave = 1000
/** Work that ends within so many milliseconds needs no watch, because its release finds a deletion. */
const watchDelay = 100
/**
 * For how many milliseconds the first request waits for its turn. A node asks a quorum before it
 * grants the lock after a wait, so a short turn needs no further request.
 */
const firstWait = 1000

/**
 * A release answers only the long poll of the next contender, but the bell wakes all of them. So
 * contenders poll, up to a limit well below `http.waits.perAddress`. A browser has too few connections.
 */
const polls = new Semaphore(globalThis.location ? 0 : 256)

/**
 * Reads a resource after each change of a subtree, until it is missing or `isDone`.
 * It listens to the bell only until a long poll is free.
 * @param {Client} client
 * @param {{ path: string, target: string, zxid: string, query: object, until?: string, isDone?: (json: any) => boolean }} subject It exists at the zxid.
 * @param {AbortSignal} signal
 * @returns {{ isPoll: () => boolean, ended: Promise<'done' | 'missing' | undefined> }}
 */
function watch({ sender, bell }, { path, target, zxid, query, until, isDone }, signal) {
  let isPoll = false
  /** @param {import('./sender.js').Request} request @returns {Promise<'done' | 'missing' | undefined>} */
  async function ending(request) {
    const answer = await sender.persist(target, { ...request, query: { ...request.query, ...query }, headers: { ...request.headers, 'Aviary-Min-Zxid': zxid } })
      .catch(error => { if (error?.status !== 404) throw error })
    if (!answer) return 'missing'
    return isDone?.(answer.json) ? 'done' : undefined
  }
  /** @param {AbortSignal} signal */
  async function poll(signal) {
    const request = { query: { until, wait: '10s' }, headers: { 'Request-Timeout': '2s' }, patience: 13_000, signal }
    for (;;) {
      const found = await ending(request)
      if (found) return found
    }
  }
  /** @param {AbortSignal} signal */
  async function listen(signal) {
    for await (const changed of bell.changes(path, signal)) {
      if (changed > zxid) zxid = changed
      const found = await ending({ signal })
      if (found) return found
    }
  }
  const polling = following(signal)
  const listening = following(polling.signal)
  // With a free permit, this begins at once.
  const polled = polls.use(polling.signal, () => {
    isPoll = true
    listening.abort()
    return poll(polling.signal)
  })
  const heard = isPoll ? polled : listen(listening.signal).catch(error => isPoll ? polled : Promise.reject(error))
  const ended = Promise.race([polled, heard]).finally(() => polling.abort())
  return { isPoll: () => isPoll, ended }
}

/**
 * Like `watch`, for the deletion of a holder's entry, after a delay. `ended` never settles if the start is cancelled.
 * @param {Client} client
 * @param {string} path
 * @param {{ token: string, zxid: string, hasStrayRequest: boolean }} entry
 * @param {AbortSignal} signal
 * @returns {{ hasBegun: () => boolean, isPoll: () => boolean, ended: Promise<unknown>, cancelStart: () => void }}
 */
function watchLater(client, path, { token, zxid, hasStrayRequest }, signal) {
  const znode = `${path}/${token}`
  let isPoll = () => false
  let hasBegun = false
  let timer = 0
  /** @type {Promise<unknown>} */
  const ended = new Promise(resolve => {
    const start = () => {
      const started = watch(client, { path: znode, target: '/v1/znodes' + escapePath(znode), zxid, query: local, until: 'deleted' }, signal)
      hasBegun = true
      isPoll = started.isPoll
      resolve(started.ended)
    }
    // After a stray request, the release closes the session, and so learns nothing about the entry.
    if (hasStrayRequest) start()
    else timer = setTimeout(start, watchDelay)
  })
  return { hasBegun: () => hasBegun, isPoll: () => isPoll(), ended, cancelStart: () => clearTimeout(timer) }
}

/** @param {string} path @param {string} reason */
const lockLost = (path, reason) => new AviaryError('lock-lost', `${path} is no longer held: ${reason}`, { outcome: 'unknown' })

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
  refuseUnknown(others)
  const { sender, idle } = client
  const target = `/v1/${kind}${escapePath(path)}`
  const inQueue = wait ?? (body.queue === false ? 0 : Infinity)
  // A contender that does not queue makes an ordinary call.
  const limit = inQueue || sender.timeout
  const [patience, elapsed] = [following(signal, sender.closed), stopwatch()]
  abortAfter(patience, limit + allowance - timeToLeave, new AviaryError('unavailable', `No leader has answered in time for ${path}.`))
  const onQueued = () => abortAfter(patience, inQueue - elapsed(), new AviaryError('held', `${path} is held by another client.`))
  try {
    for (;;) {
      patience.signal.throwIfAborted()
      const session = idle.take(sessionTimeout) ?? await Session.open(sender, sessionTimeout, patience.signal, { isPatient: true })
      const waiting = following(patience.signal, session.signal)
      const mayWait = inQueue - elapsed() > firstWait
      let entry
      try {
        entry = await acquire(client, { target, path, body, mayWait, onQueued }, session, waiting.signal).catch(expecting('session-expired', 'zxid-diverged'))
      } finally {
        waiting.abort()
        if (!entry) await session.close({ timeout: Math.min(allowance, Math.max(timeToLeave, limit + allowance - elapsed())) })
      }
      if (!entry) continue
      const watching = following(session.signal)
      const entryWatch = watchLater(client, path, entry, watching.signal)
      const guarded = guard(client, path, { ...entry, deleted: entryWatch.ended }, session, signal, work)
      const [ending] = await Promise.allSettled([guarded])
      entryWatch.cancelStart()
      const released = await release(client, target, entry, session)
      if (released === 'deleted') {
        idle.keep(session, sessionTimeout)
        // The deletion answers the poll.
        if (entryWatch.isPoll()) await Promise.race([Promise.allSettled([entryWatch.ended]), sleep(timeToLeave, watching.signal)])
      }
      watching.abort()
      // A proxy's second copy of the request finds no entry either, so a watch knows better.
      if (released !== 'missing' || entryWatch.hasBegun()) return await guarded
      if (ending.status === 'fulfilled') throw lockLost(path, 'its entry was deleted.')
      if (ending.reason?.code === 'lock-lost') throw ending.reason
      throw Object.assign(lockLost(path, 'its entry was deleted.'), { cause: ending.reason })
    }
  } finally {
    patience.abort()
  }
}

/**
 * Deletes the entry, or else closes its session.
 * @param {Client} client
 * @param {string} queue
 * @param {{ token: string, hasStrayRequest: boolean }} entry A request without an answer could still create another one.
 * @param {Session} session
 * @returns {Promise<'deleted' | 'missing' | 'unknown'>} Another contender may use the session only after `deleted`.
 */
async function release({ sender }, queue, { token, hasStrayRequest }, session) {
  const [{ headers, signal }, elapsed] = [session, stopwatch()]
  const request = { method: 'DELETE', repeatable: true, isCleanup: true, headers, signal, timeout: allowance }
  // An earlier attempt, or an expiry after the work, can also have removed the entry.
  const wasMissing = (/** @type {AviaryError} */ error) =>
    ['no-node', 'session-expired'].includes(error?.code) && error.outcome === 'not-applied' && session.remaining > 0
  const result = hasStrayRequest ? 'unknown' : await sender.send(`${queue}/${token}`, request)
    .then(() => /** @type {const} */ ('deleted'), error => wasMissing(error) ? 'missing' : 'unknown')
  if (result !== 'deleted') await session.close({ timeout: Math.max(timeToLeave / 2, allowance - elapsed()) })
  return result
}

/**
 * @param {Client} client
 * @param {{ target: string, path: string, body: object, mayWait: boolean, onQueued: () => void }} contest
 * @param {Session} session
 * @param {AbortSignal} signal
 */
async function acquire(client, { target, path, body, mayWait, onQueued }, session, signal) {
  let unanswered = 0
  const request = { method: 'POST', repeatable: true, body, headers: session.headers, signal, onAttempt: () => { unanswered++ } }
  // The entry can be deleted during the wait.
  const askAndWait = () => client.sender.persist(target, { ...request, firstWait }).catch(expecting('no-node'))
  let first = mayWait && polls.hasRoom ? await polls.use(signal, askAndWait) : null
  for (;; first = null) {
    const { status, zxid, json: entry } = first ?? await client.sender.persist(target, request)
    unanswered--
    if (status !== 201) {
      onQueued()
      // Asking for the lock again would be a write, and the whole queue can be long.
      const own = `/v1/locks${escapePath(`${path}/${entry.token}`)}`
      // A local read proves nothing: a lagging node may call a deleted entry the first.
      const turn = await watch(client, { path, target: own, zxid, query: current, isDone: ({ position }) => position == null }, signal).ended
      // A node may still withdraw the entry for a lost request. Only a write rules that out.
      if (turn !== 'done' || unanswered) continue
    }
    // This program may have been paused since the node has answered.
    for (let round = 0; session.remaining < session.timeout / 2; round++) {
      await sleep(pauseAfter(round), signal)
      signal.throwIfAborted()
    }
    return { ...entry, hasStrayRequest: unanswered > 0 }
  }
}

/**
 * @template T
 * @param {Client} client
 * @param {string} path
 * @param {{ token: string, zxid: string, deleted: Promise<unknown> }} entry
 * @param {Session} session
 * @param {AbortSignal | undefined} cancelled Tells the work to stop. The lock is kept until it has.
 * @param {(lock: Lock) => T | Promise<T>} work
 */
async function guard(client, path, { token, zxid, deleted }, session, cancelled, work) {
  const lost = new AbortController()
  const [stop, caller] = [following(lost.signal), following(lost.signal, cancelled)]
  const { signal } = stop
  // A signal from `AbortSignal.timeout` limits only the wait.
  onAbort(caller.signal, () => { if (caller.signal.reason?.name !== 'TimeoutError') stop.abort(caller.signal.reason) })
  const end = (/** @type {string} */ reason) => lost.abort(lockLost(path, reason))
  const lose = (/** @type {string} */ reason) => {
    // After a release, the session may serve another lock.
    if (lost.signal.aborted) return
    end(reason)
    session.abandon()
  }
  const check = () => {
    if (session.remaining < session.timeout / 6) lose(session.signal.reason?.message ?? 'no leader has renewed its session in time.')
    return !lost.signal.aborted
  }
  const timer = setInterval(check, 100)
  onAbort(lost.signal, () => clearInterval(timer))
  onAbort(lost.signal, onAbort(session.signal, check))
  const znode = `${path}/${token}`
  deleted.then(() => lose('its entry was deleted.'), error => lose(error.message))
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
    end('it was released.')
  }
}
