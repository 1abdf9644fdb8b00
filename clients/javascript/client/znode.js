import { AviaryError } from './error.js'

/**
 * @typedef {{ czxid: string, mzxid: string, pzxid: string, ctime: number, mtime: number, version: number,
 *   cversion: number, aversion: number, dataLength: number, numChildren: number, mode: string,
 *   ephemeralOwner: string | null, ttlMs: number | null }} Stat
 */

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** @param {Uint8Array} bytes */
function textOf(bytes) {
  try {
    return decoder.decode(bytes)
  } catch {
    // The value is not UTF-8.
    return undefined
  }
}

/**
 * Reads an answer to `?raw`, whose headers have the stat.
 * @param {string} path
 * @param {import('./exchange.js').Answer} answer
 */
export function znodeOf(path, { headers, bytes, tag }) {
  const text = (/** @type {string} */ name) => {
    const value = headers.get(name)
    if (value === null) throw new AviaryError('not-aviary', 'A proxy has removed the stat of the answer.')
    return value
  }
  const ttl = headers.get('aviary-stat-ttl-ms')
  /** @type {Stat} */
  const stat = {
    czxid: text('aviary-stat-czxid'),
    mzxid: text('aviary-stat-mzxid'),
    pzxid: text('aviary-stat-pzxid'),
    ctime: Number(text('aviary-stat-ctime')),
    mtime: Number(text('aviary-stat-mtime')),
    version: Number(text('aviary-stat-version')),
    cversion: Number(text('aviary-stat-cversion')),
    aversion: Number(text('aviary-stat-aversion')),
    ephemeralOwner: headers.get('aviary-stat-ephemeral-owner'),
    dataLength: Number(text('aviary-stat-data-length')),
    numChildren: Number(text('aviary-stat-num-children')),
    mode: text('aviary-stat-mode'),
    ttlMs: ttl === null ? null : Number(ttl),
  }
  if (bytes?.length !== stat.dataLength) throw new AviaryError('not-aviary', 'A proxy has changed the value.')
  // The tag of the whole znode, as JSON has it. That of the bytes has only the first part.
  return { path, text: textOf(bytes), bytes, stat, tag: tag.replace(stat.mzxid, `${stat.mzxid}.${stat.pzxid}.${stat.aversion}`) }
}
