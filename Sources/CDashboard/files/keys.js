// The types of single keys.

import { request } from './api.js'
import { escapePath, nameOf, parentPath } from './format.js'
import { noteIn, typeOf } from './notes.js'

/**
 * The change of a key's type between two moments of the history, for `typeChange`.
 * @param {string} path
 * @param {{ at: string, znode: any }[]} sides The earlier and the later one.
 * @param {AbortSignal} signal
 * @returns {Promise<{ types?: string[] }>}
 */
export async function typesBetween(path, sides, signal) {
  if (path === '/' || !sides.every(({ znode }) => typeof znode?.text === 'string' && znode.stat?.numChildren === 0)) return {}
  const types = await Promise.all(sides.map(async ({ at, znode: { text, stat } }) => {
    // No note says anything about an ordinary text.
    if (text && typeOf(text) === 'string') return noteIn({ text }) ? 'object' : 'string'
    const folder = await request('znodes' + escapePath(parentPath(path)), { signal, patience: 60_000, query: { at } })
      .catch(error => error.status < 500 ? null : Promise.reject(error))
    const entry = noteIn(folder?.json)?.get(nameOf(path))
    return !text && !entry?.type && (stat.pzxid > stat.mzxid || !stat.version && stat.cversion) ? 'object' : typeOf(text, entry)
  }))
  return types[0] === types[1] ? {} : { types }
}

/**
 * Gives a function that saves a value. If the node says that a text would change the key's type, saving
 * the same text again confirms that.
 * @param {string} path
 */
export function valueSaver(path) {
  /** @type {unknown} */
  let refused
  return async (/** @type {string | Uint8Array} */ body, /** @type {object} */ headers) => {
    try {
      return await request('znodes' + escapePath(path), { method: 'PUT', body, headers, query: refused === `${body}` ? { retype: true } : {} })
    } catch (/** @type {any} */ error) {
      if (error.code !== 'would-retype') throw error
      refused = `${body}`
      throw new Error(error.message.replace(/ To ([^,]*), add \?retype.*/, ' Save again to $1.'))
    }
  }
}
