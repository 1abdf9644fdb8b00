import { LongNumber, parse, stringify } from './json.js'

/** @typedef {{ document: any, zxid: string, ensemble: string | null, text?: string }} State Only a node's has the text. */

/**
 * The states to start with if there is no quorum, the best first.
 * @param {State[]} local Those of the nodes.
 * @param {State | null} cached
 */
export function newestFirst(local, cached) {
  const isForeign = local.some(({ ensemble }) => ensemble && cached?.ensemble && ensemble !== cached.ensemble)
  return [...local, ...cached && !isForeign ? [cached] : []].sort((a, b) => Number(a.zxid < b.zxid) - Number(a.zxid > b.zxid))
}

/**
 * A file with the last good state of a document. Trouble with it gives only a warning.
 * Source: docs/reference/exec.md, "The cache file".
 */
export class Cache {
  /**
   * @param {any} files Node's module `fs`.
   * @param {string} file
   * @param {{ endpoints: string, path: string, values: string }} source
   * @param {(message: string) => void} warn
   */
  constructor(files, file, source, warn) {
    /** @private */
    this.files = files
    /** @private */
    this.file = file
    /** @private */
    this.source = source
    /** @private */
    this.warn = (/** @type {string} */ verb, /** @type {any} */ error) => warn(`The cache ${file} is not ${verb}: ${error.message}`)
  }

  /** @returns {State | null} */
  load() {
    try {
      const text = this.content()
      if (!text) return null
      const { value: { ensemble, endpoints, path, values, zxid, document }, spellings } = parse(text)
      if (!/^[0-9a-f]{16}$/.test(zxid) || !document || typeof document !== 'object') throw new Error('it is damaged')
      if (path !== this.source.path) throw new Error('it is for another path')
      if (!this.source.endpoints.split(',').some(node => `${endpoints}`.split(',').includes(node))) throw new Error('it comes from other nodes')
      const isSameView = (values === 'text') === (this.source.values === 'text')
      return { ensemble, zxid, document: isSameView ? document : converted(document, this.source.values, spellings, '"document"') }
    } catch (error) {
      this.warn('used', error)
      return null
    }
  }

  /**
   * Replaces the file in one step.
   * @param {State} state
   */
  async save({ ensemble, zxid, text }) {
    const { promises, existsSync } = this.files
    try {
      if (!/^(\{"ensemble"|$)/.test(this.content())) throw new Error('the file contains something else')
      const target = existsSync(this.file) ? await promises.realpath(this.file) : this.file
      const draft = `${target}.${Math.random().toString(36).slice(2)}.new`
      const head = JSON.stringify({ ensemble, ...this.source, zxid }).slice(0, -1)
      try {
        await promises.writeFile(draft, `${head},"document":${text?.trim()}}\n`, { mode: 0o600, flag: 'wx', flush: true })
        await promises.rename(draft, target)
      } finally {
        await promises.rm(draft, { force: true })
      }
    } catch (error) {
      this.warn('written', error)
    }
  }

  /** Removes the file if it is the cache of this document. */
  discard() {
    try {
      if (this.load()) this.files.unlinkSync(this.files.realpathSync(this.file))
    } catch (error) {
      this.warn('deleted', error)
    }
  }

  /** @private @returns {string} */
  content() {
    if (!this.files.existsSync(this.file)) return ''
    if (!this.files.statSync(this.file).isFile()) throw new Error('it is not a regular file')
    return this.files.readFileSync(this.file, 'utf8')
  }
}

/**
 * An object of the other view. Its texts get the types that they spell.
 * @param {object} folder
 * @param {string} view
 * @param {import('./json.js').Spellings} spellings
 * @param {string} place
 * @returns {object}
 */
function converted(folder, view, spellings, place) {
  return Object.fromEntries(Object.entries(folder).map(([name, value]) => {
    const own = place + JSON.stringify(name)
    const isObject = typeof value === 'object' && !Array.isArray(value) && !(value instanceof LongNumber)
    if (isObject) return [name, Object.keys(value ?? {}).length ? converted(value, view, spellings, own) : '']
    if (view === 'text') return [name, typeof value === 'string' ? value : spellings.get(own) ?? stringify(value)]
    try {
      return [name, /^(true|false|-?\d\S*|\[.*\])$/s.test(value) ? parse(value).value : value]
    } catch {
      return [name, value]
    }
  }))
}
