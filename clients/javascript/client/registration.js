import { AviaryError, expecting } from './error.js'
import { enveloped, escapePath, requireValue } from './exchange.js'
import { refuseUnknown } from './options.js'
import { Session } from './session.js'
import { following, sleep } from './time.js'

/**
 * @typedef {object} Registration
 * @property {(value: string | Uint8Array) => Promise<void>} set Changes the value, also for later sessions. It waits
 *   through an outage, and fails with a node's refusal or with `closed`.
 * @property {() => Promise<void>} close Removes the znode. If no node answers, it expires.
 */

/** @param {import('./coordination.js').Client} client @param {string} path @param {AbortSignal} signal Abort it in the end. */
async function untilGone({ sender, bell }, path, signal) {
  const request = { query: { consistency: 'linearizable' }, spreads: true, signal }
  for (const changes = bell.changes(path, signal); await changes.next();) {
    if (!await sender.persist('/v1/znodes' + escapePath(path), request).catch(expecting('no-node'))) return
  }
}

/**
 * @param {import('./coordination.js').Client} client
 * @param {string} path
 * @param {unknown} value
 * @param {import('./coordination.js').Options & { acl?: import('./exchange.js').ACL }} options
 * @returns {Promise<Registration>}
 */
export async function register(client, path, value, { acl, sessionTimeout, signal, ...others }) {
  refuseUnknown(others)
  const { sender } = client
  const target = '/v1/znodes' + escapePath(path)
  const end = following(signal, sender.closed)
  /** @type {Session | undefined} */
  let session
  /** @type {Promise<unknown>} */
  let lastWrite = Promise.resolve()

  /**
   * Writes the znode, with a new session if the old one has expired.
   * @param {unknown} next
   * @param {boolean} onlyIfGone
   */
  async function put(next, onlyIfGone) {
    const { body, headers: kind } = enveloped(next, acl)
    for (;;) {
      if (!session || session.signal.aborted) {
        session = await Session.open(sender, sessionTimeout, end.signal, { isPatient: true, spreads: true })
        onlyIfGone = false
      }
      const headers = { ...session.headers, ...kind, 'If-None-Match': onlyIfGone ? '*' : null }
      // The key keeps a late copy from replacing a newer value.
      const request = { method: 'PUT', once: true, spreads: true, body, headers, signal: end.signal, query: { mode: 'ephemeral', parents: true } }
      if (await sender.persist(target, request).catch(expecting('session-expired'))) break
      await session.close()
    }
    value = next
  }

  /** @param {() => Promise<void>} write */
  function inTurn(write) {
    const result = lastWrite.then(write)
    lastWrite = Promise.allSettled([result])
    return result
  }

  async function keep() {
    for (; !end.signal.aborted; await sleep(1000, end.signal)) {
      const waiting = following(end.signal, session?.signal)
      try {
        if (!waiting.signal.aborted) await untilGone(client, path, waiting.signal)
        // If another program has taken the znode over, it stays with that one.
        await inTurn(() => put(value, true)).catch(expecting('precondition-failed'))
      } catch (error) {
        if (!end.signal.aborted) sender.onTrouble(/** @type {AviaryError} */ (error))
      }
      waiting.abort()
    }
    await lastWrite
    await session?.close()
  }

  try {
    await put(value, false)
  } catch (error) {
    end.abort()
    await session?.close()
    throw error
  }
  const keeping = keep()
  return {
    set: next => inTurn(() => put(requireValue(next), false)),
    close() {
      end.abort(new AviaryError('closed', 'The registration was closed.'))
      return keeping
    },
  }
}
