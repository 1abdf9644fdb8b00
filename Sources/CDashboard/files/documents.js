// Reads and writes documents. Only this module knows how a document stands for names and values.

import { request } from './api.js'
import { childPath, escapePath } from './format.js'

/** @typedef {{ text?: string, base64?: string }} Value */
/**
 * @typedef {object} Member A znode in a folder.
 * @property {string} path
 * @property {number} level 0 for a child of the folder.
 * @property {boolean} isFolder
 * @property {Value | null} value
 * @property {string} [note] Is shown in place of a value.
 */

/**
 * The resource below `/v1/`.
 * @param {string} path
 */
const resource = path => 'documents' + escapePath(path)
/** The parameter `values` of all reads and writes. */
const values = 'text'

/** @param {string} path */
export const documentURL = path => `/v1/${resource(path)}?values=${values}`

/** @param {string} path @param {{ signal?: AbortSignal, headers?: object }} options */
export const readDocument = (path, options = {}) => request(resource(path), { ...options, query: { values } })

/**
 * @param {'PUT' | 'PATCH'} method
 * @param {string} path
 * @param {string | Uint8Array} body
 * @param {{ headers?: object, dryRun?: boolean }} options
 */
export const writeDocument = (method, path, body, { headers, dryRun = false }) =>
  request(resource(path), { method, body, headers, query: { values, dryRun }, onlyReads: dryRun })

/**
 * A leaf of a document, or `old` or `new` of a dry run.
 * @param {any} leaf
 * @returns {Value}
 */
export const valueOfLeaf = leaf => typeof leaf === 'string' ? { text: leaf } : { base64: leaf['/base64'] }

/**
 * All znodes below `folder`, each parent before its children.
 * @param {Record<string, any>} content
 * @param {string} folder
 * @returns {Member[]}
 */
export function membersOf(content, folder, level = 0) {
  return Object.keys(content).filter(name => name !== '.').sort().flatMap(name => {
    const [path, member] = [childPath(folder, name), content[name]]
    if (typeof member === 'string' || '/base64' in member) return [{ path, level, isFolder: false, value: valueOfLeaf(member) }]
    return [{ path, level, isFolder: true, value: '.' in member ? valueOfLeaf(member['.']) : null }, ...membersOf(member, path, level + 1)]
  })
}
