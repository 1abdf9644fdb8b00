// The open folders of the tree, kept up to date by events.

import { request } from './api.js'
import { childPath, escapePath, nameOf, parentPath, preview } from './format.js'
import { noteIn, realName } from './notes.js'

/** @typedef {{ children: number, bytes: number, mode: string, preview?: string, note?: ReturnType<typeof noteIn> }} Detail */
/** @typedef {{ paths: string[], cursor: string | null }} Folder The cursor is null after the last page. */

/** The tree shows values up to this size. */
const previewBytes = 512

/** @param {any} stat @returns {Detail} */
const detailOf = stat => ({ children: stat.numChildren, bytes: stat.dataLength, mode: stat.mode })

/**
 * For `catch`: a znode that is gone or hidden is no error here.
 * @param {any} error
 */
const ifRefused = error => [401, 403, 404].includes(error.status) ? null : Promise.reject(error)

/**
 * Where a path is or belongs in a sorted list.
 * @param {string[]} paths
 * @param {string} path
 */
function placeOf(paths, path) {
  let [low, high] = [0, paths.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if (paths[middle] < path) low = middle + 1
    else high = middle
  }
  return low
}

/** Its asynchronous methods must run one after the other. */
export class Folders {
  /** @param {string[]} tops @param {AbortSignal} signal */
  constructor(tops, signal) {
    this.tops = tops
    this.signal = signal
    /** @type {Map<string, Folder>} */
    this.open = new Map()
    /** @type {Map<string, Detail>} */
    this.details = new Map()
    /** @private @type {string[] | null} */
    this.flat = null
    /** @private The cursor of the events. */
    this.since = ''
    /** @private Whether folders were loaded while the node gave no cursor. */
    this.lacksCursor = false
  }

  /** The paths of all rows, from top to bottom. */
  get rows() {
    if (this.flat) return this.flat
    /** @type {string[]} */
    const rows = []
    const add = (/** @type {string} */ path) => {
      rows.push(path)
      this.open.get(path)?.paths.forEach(add)
    }
    this.tops.forEach(add)
    return this.flat = rows
  }

  /** @param {string} path @param {boolean} isOpen */
  setOpen(path, isOpen) {
    if (!isOpen) this.open.delete(path)
    else if (!this.open.has(path)) this.open.set(path, { paths: [], cursor: '' })
    this.flat = null
  }

  /** Drops what was loaded. The folders stay open. */
  forget() {
    for (const path of this.open.keys()) this.open.set(path, { paths: [], cursor: '' })
    this.details.clear()
  }

  /** @returns {Promise<boolean>} Whether there are more events. */
  async applyEvents() {
    const query = { path: this.tops, scope: 'subtree', limit: 10_000, since: this.since }
    const { json, status } = await request('events', { query, signal: this.signal }).catch(error => error.status === 410 || error.code === 'unavailable' ? { status: error.status === 410 ? 410 : 503 } : Promise.reject(error))
    // Without a leader, the tree is shown as the node has it. If there is no cursor yet, it is loaded again later.
    if (status === 503) {
      this.lacksCursor = !this.since
      return false
    }
    if (this.lacksCursor) this.forget()
    this.lacksCursor = false
    this.since = json?.next ?? ''
    if (!json) {
      this.forget()
      return this.applyEvents()
    }
    for (const event of json.events) this.apply(event)
    return json.more
  }

  /** @private @param {{ type: string, path: string, stat?: object }} event */
  apply({ type, path, stat }) {
    if (stat && this.details.has(path)) this.details.set(path, detailOf(stat))
    else this.details.delete(path)
    if (type !== 'created' && type !== 'deleted') return
    this.details.delete(parentPath(path))
    const folder = this.open.get(parentPath(path))
    if (!folder) return
    const place = placeOf(folder.paths, path)
    if (folder.paths[place] === path) folder.paths.splice(place, 1)
    // A name after the last one comes with a later page.
    if (type === 'created' && (folder.cursor === null || place < folder.paths.length)) folder.paths.splice(place, 0, path)
    this.flat = null
  }

  /** Loads the next page of each folder. Returns whether there was one. */
  async loadPages() {
    const unfinished = [...this.open].filter(([, folder]) => folder.cursor !== null)
    for (const [path, folder] of unfinished) {
      // Stats are twenty times as long as names.
      const query = folder.cursor ? { cursor: folder.cursor, limit: 10_000 } : { include: 'stat', limit: 500 }
      const answer = await request('children' + escapePath(path), { query, signal: this.signal }).catch(ifRefused)
      folder.cursor = answer?.json.next ?? null
      for (const child of answer?.json.children ?? []) {
        folder.paths.push(childPath(path, child.name ?? child))
        if (child.stat) this.details.set(childPath(path, child.name), detailOf(child.stat))
      }
      this.flat = null
    }
    return unfinished.length > 0
  }

  /** @param {string[]} paths The rows that can be seen. */
  async loadDetails(paths) {
    const { signal, details } = this
    const noted = new Set(paths.filter(path => nameOf(path).includes('%') && !this.tops.includes(path)).map(parentPath))
    paths = [...new Set([...paths, ...noted])]
    await Promise.all(paths.filter(path => !details.has(path)).map(async path => {
      const answer = await request('znodes' + escapePath(path), { method: 'HEAD', onlyReads: true, signal }).catch(ifRefused)
      const [children, bytes, mode] = ['Num-Children', 'Data-Length', 'Mode'].map(name => answer?.headers.get('Aviary-Stat-' + name))
      details.set(path, { children: Number(children ?? 0), bytes: Number(bytes ?? 0), mode: mode ?? 'persistent' })
    }))
    const lacksPreview = (/** @type {Detail | undefined} */ detail, /** @type {boolean} */ isNeeded) =>
      detail?.bytes && (isNeeded || detail.bytes <= previewBytes) && detail.preview == null
    const operations = paths.filter(path => lacksPreview(details.get(path), noted.has(path))).map(path => ({ op: 'get', path }))
    if (!operations.length) return
    const { json } = await request('reads', { method: 'POST', onlyReads: true, body: { operations }, signal })
    for (const result of json.results) Object.assign(details.get(result.path) ?? {}, { preview: preview(result), note: noteIn(result) })
  }

  /**
   * What a row shows as its name, and its level from 1.
   * @param {string} path
   */
  label(path) {
    let level = 1
    for (let above = path; !this.tops.includes(above) && above !== '/'; above = parentPath(above)) level++
    const entry = this.details.get(parentPath(path))?.note?.get(nameOf(path))
    return { name: level === 1 ? path : realName(nameOf(path), entry), level }
  }
}
