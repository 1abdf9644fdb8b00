// Reads and writes documents. Only this module knows how a document stands for names and values.

import { request } from './api.js'
import { childPath, escapePath } from './format.js'
import { typeOf } from './notes.js'

/** @typedef {{ text?: string, base64?: string }} Value */
/**
 * @typedef {object} Member A znode in a folder.
 * @property {string} path
 * @property {string} name The real one, also if the znode's name is escaped.
 * @property {string} [type] That of a leaf in an exact read.
 * @property {number} level 0 for a child of the folder.
 * @property {boolean} isFolder
 * @property {boolean} [isProtected]
 * @property {Value | null} value
 * @property {string} [note] Is shown in place of a value.
 */

/**
 * The resource below `/v1/`.
 * @param {string} path
 */
const resource = path => 'documents' + escapePath(path)
/** The view of the editor, uploads and downloads. Stating it also lets a write change only a number's spelling. */
const values = 'exact'

/** @param {string} path */
export const documentURL = path => `/v1/${resource(path)}`

/** @typedef {{ signal?: AbortSignal, headers?: object, omitsParts?: boolean }} Options */

/** @param {string} path @param {string} view @param {Options} options */
const read = (path, view, { omitsParts, ...options }) =>
  request(resource(path), { ...options, query: { values: view, protected: omitsParts ? 'omit' : false } })

/** @param {string} path @param {Options} options */
export const readDocument = (path, options = {}) => read(path, values, options)

/**
 * The document with each znode's text, for `membersOf`.
 * @param {string} path @param {Options} options
 */
export const readTexts = (path, options = {}) => read(path, 'text', options)

/**
 * The name of a member's znode. A node escapes names that a znode cannot have.
 * @param {string} name
 */
function znodeName(name) {
  if (/^\.{0,2}$/.test(name)) return name.replaceAll('.', '%2E') || '%'
  const refused = /[/\p{Cc}\u{E000}-\u{F8FF}\u{FFF0}-\u{10FFFF}]/gu
  return name.search(refused) < 0 ? name : name.replaceAll('%', '%25').replace(refused, encodeURIComponent)
}

/**
 * Without `prunes`, a PATCH deletes nothing, because the `null` of a downloaded document is a value.
 * @param {'PUT' | 'PATCH'} method
 * @param {string} path
 * @param {string | Uint8Array} body
 * @param {{ headers?: object, dryRun?: boolean, prunes?: boolean }} options
 */
export const writeDocument = (method, path, body, { headers, dryRun = false, prunes = false }) =>
  request(resource(path), { method, body, headers, query: { values, dryRun, prune: method === 'PATCH' && !prunes && 'false' }, onlyReads: dryRun })

/**
 * A leaf of a document, or `old` or `new` of a dry run.
 * @param {any} leaf
 * @returns {Value}
 */
export const valueOfLeaf = leaf => typeof leaf === 'string' ? { text: leaf } : { base64: leaf['/base64'] }

/** @param {any} member */
const isLeaf = member => typeof member === 'string' || '/base64' in member

/** @param {any} leaf @param {unknown} exact */
function typeOfLeaf(leaf, exact) {
  if (typeof leaf !== 'string') return undefined
  return typeOf(leaf, exact === undefined ? {} : { type: exact === null ? 'null' : typeof exact })
}

/**
 * All znodes below `folder`, each parent before its children.
 * @param {Record<string, any>} content
 * @param {string} folder
 * @param {any} exact The same state with exact values, if it has noted types.
 * @returns {Member[]}
 */
export function membersOf(content, folder, exact, level = 0) {
  return Object.keys(content).filter(name => name !== '.' || !isLeaf(content[name])).sort().flatMap(name => {
    const [path, member] = [childPath(folder, znodeName(name)), content[name]]
    if (isLeaf(member)) return [{ path, name, level, type: typeOfLeaf(member, exact?.[name]), isFolder: false, value: valueOfLeaf(member) }]
    return [{ path, name, level, isFolder: true, value: '.' in member && isLeaf(member['.']) ? valueOfLeaf(member['.']) : null }, ...membersOf(member, path, exact?.[name], level + 1)]
  })
}
