// Edits single keys together with their types and names.

import { hasRole, readZnodes, request } from './api.js'
import { writeDocument } from './documents.js'
import { escapePath, nameOf, parentPath } from './format.js'
import { noteIn, realName, typeOf } from './notes.js'

/**
 * A folder with its note, which is null if it has an ordinary value or is hidden.
 * @param {string} path
 */
async function readFolder(path) {
  const [znode] = await readZnodes([path], {}).catch(error => [401, 403].includes(error.status) ? [error] : Promise.reject(error))
  return { path, znode, note: znode.stat || znode.code === 'no-node' ? noteIn(znode) : null }
}

/**
 * Whether this folder, or one above it, is the top of a document.
 * @param {{ path: string, note: Map<string, unknown> | null }} folder
 * @returns {Promise<boolean>}
 */
const isInDocument = async ({ path, note }) => Boolean(note?.has('.')) ||
  path !== '/' && hasRole('read', parentPath(path)) && isInDocument(await readFolder(parentPath(path)))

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
 * Plans a new text for a key. In a document, a string stays a string if its folder can note that.
 * @param {string} path
 * @param {any} present The znode that the user has seen.
 * @param {string} text
 * @returns {Promise<{ warning: string, save: () => Promise<unknown> }>} `save` fails with 412 after another change.
 */
export async function planEdit(path, present, text) {
  const target = 'znodes' + escapePath(path)
  const headers = { 'If-Match': present.tag ?? `"${present.stat.mzxid}"` }
  const saveRaw = () => request(target, { method: 'PUT', body: text, headers })
  if (present.stat.numChildren) return { warning: '', save: saveRaw }
  const folder = await readFolder(parentPath(path))
  const entry = folder.note?.get(nameOf(path))
  const before = typeOf(present.text ?? '', entry)
  const after = typeOf(text, entry)
  if (before === after) return { warning: '', save: saveRaw }
  if (before === 'string' && folder.note && hasRole('write', folder.path) && await isInDocument(folder)) {
    const patch = JSON.stringify({ [realName(nameOf(path), entry)]: text })
    const preview = await writeDocument('PATCH', folder.path, patch, { dryRun: true })
      .catch(error => error.status < 500 ? null : Promise.reject(error))
    const save = async () => {
      // The plan's tag covers only the changes after the dry run.
      await request(target, { headers, query: { consistency: 'linearizable' } })
      return writeDocument('PATCH', folder.path, patch, { headers: { 'If-Match': preview.json.plan } })
    }
    if (preview) return { warning: '', save }
  }
  return { warning: `This changes the type from ${before} to ${after}.`, save: saveRaw }
}
