// How paths relate to each other.

import { parentPath } from './format.js'

/** @param {string} path @param {string} top */
export const isWithin = (path, top) => top === '/' || `${path}/`.startsWith(top + '/')

/**
 * The folder of a sequential znode; null for any other. The leading zero tells a sequence number from a date or a Unix time.
 * @param {string} path
 * @returns {string | null}
 */
export const queueOf = path => /0\d{9}$/.test(path) ? parentPath(path) : null
