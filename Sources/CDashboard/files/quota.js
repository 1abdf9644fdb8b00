// The quota that applies to a folder.

import { hasRole, request } from './api.js'
import { h } from './dom.js'
import { count, escapePath, parentPath, size } from './format.js'

/** @typedef {{ path: string, znodes: number, bytes: number, maxZnodes: number | null, maxBytes: number | null }} Quota */

/**
 * Gives a function that reads the quota of this path, or of an ancestor that the user may read.
 * @param {string} path
 * @param {AbortSignal} signal
 * @returns {(headers: object) => Promise<Quota | null>}
 */
export function quotaReader(path, signal) {
  /** @type {string[]} Only the first read asks all ancestors. */
  let candidates = []
  for (let above = path; above !== '/' && hasRole('read', above); above = parentPath(above)) candidates.push(above)
  return async headers => {
    for (const candidate of candidates) {
      const answer = await request('quotas' + escapePath(candidate), { signal, headers }).catch(error => error.status < 500 ? null : Promise.reject(error))
      if (!answer) continue
      candidates = [candidate]
      return answer.json
    }
    candidates = [path]
    return null
  }
}

/** @param {string} label @param {number} used @param {number | null} limit @param {(amount: number) => string} format */
const usage = (label, used, limit, format) => limit != null && h('span',
  h('progress', { value: limit ? used / limit : 1, 'aria-label': label }), ` ${label}: ${format(used)} of ${format(limit)} `,
  used >= limit ? h('span.tag.critical', 'full') : used >= 0.9 * limit && h('span.tag.warning', 'nearly full'))

/** @param {Quota} quota @param {string} folder */
export const quotaView = ({ path, znodes, bytes, maxZnodes, maxBytes }, folder) => (maxZnodes ?? maxBytes) != null && h('p.quota',
  h('span.muted', path === folder ? 'Quota' : `Quota of ${path}`), usage('Znodes', znodes, maxZnodes, count), usage('Values', bytes, maxBytes, size))
