// Loops over the changes of a subtree.

import { escapePath } from './exchange.js'
import { Reader } from './reader.js'
import { following, sleep } from './time.js'

/** @typedef {import('./coordination.js').Client} Client */

/**
 * A loop that `return()` and the client's `close()` end without an error, also while it waits.
 * @template T
 * @param {Client} client
 * @param {AbortSignal | undefined} signal
 * @param {(signal: AbortSignal) => AsyncGenerator<T>} produce
 * @returns {AsyncGenerator<T>}
 */
export function subscription({ sender }, signal, produce) {
  const left = new AbortController()
  async function * run() {
    const end = following(signal, left.signal, sender.closed)
    try {
      yield * produce(end.signal)
    } catch (error) {
      if (!left.signal.aborted && !sender.closed.aborted) throw error
    } finally {
      end.abort()
    }
  }
  const loop = run()
  const leave = loop.return.bind(loop)
  loop.return = value => { left.abort(); return leave(value) }
  return loop
}

/**
 * @param {Client} client
 * @param {string} path
 * @param {string | undefined} values
 * @param {(content: import('./patch.js').PatchedText) => unknown} decode
 * @param {AbortSignal} signal
 */
export async function * states({ sender, bell }, path, values, decode, signal) {
  const reader = new Reader(sender, '/v1/documents' + escapePath(path), { query: { values }, signal })
  for await (const zxid of bell.changes(path, signal)) {
    if (await reader.read(zxid)) yield reader.state && decode(reader.state.content)
  }
}

/** @param {Client} client @param {string} path @param {{ since?: string, scope: string }} range @param {AbortSignal} signal */
export async function * events({ sender, bell }, path, { since, scope }, signal) {
  for await (const zxid of bell.changes(path, signal)) {
    for (let isBehind = true, tries = 0; isBehind;) {
      // At another node, "now" could be before the client's last write.
      const spreads = Boolean(since) || !sender.writes
      const { json } = await sender.persist('/v1/events', { query: { path, scope, since, include: 'value' }, spreads, signal })
      since = json.next
      // A document's note is no value.
      yield * json.events.map((/** @type {any} */ { note, ...event }) => note ? { ...event, text: '' } : event)
      // The stream may come from a node that is ahead of this one.
      isBehind = json.more || json.next < zxid
      if (isBehind && !json.more) await sleep(Math.min(1000, 20 * ++tries), signal)
    }
  }
}

/** @param {Client} client @param {string} path @param {AbortSignal} signal @returns {AsyncGenerator<string | null>} */
export async function * leaders({ sender, bell }, path, signal) {
  const reader = new Reader(sender, '/v1/elections' + escapePath(path), { signal })
  let last
  for await (const zxid of bell.changes(path, signal)) {
    await reader.read(zxid)
    const leader = JSON.parse(reader.state?.content.text ?? '{}').leader?.text ?? null
    if (leader !== last) yield last = leader
  }
}
