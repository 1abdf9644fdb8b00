// JSON that is read and written back without a change to its numbers.

/** A number of a document that a `number` cannot hold. It is written back with all its digits. */
export class LongNumber extends Number {
  /** @param {string} text @throws {TypeError} If it is not a JSON number. */
  constructor(text) {
    super(text)
    if (!/^-?(0|[1-9]\d*)(\.\d+)?(e[+-]?\d+)?$/i.test(text)) throw new TypeError(`This is not a JSON number: ${text}`)
    /** @readonly The number as the document has it. */
    this.text = text
  }

  /** @returns {string} All digits. */
  toString() { return this.text }
}

/** @typedef {Map<string, string>} Spellings The texts of numbers such as `1.10`, by their place in a document. */

/** @type {Spellings} It stays empty. */
const noSpellings = new Map()
const stringOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g
/** Finds each number that JavaScript may spell in another way, and some text in strings. */
const unusualNumber = /(?:^|[:,[])\s*(?:-0|-?\d+[.eE]|-?\d{16})/
const significantDigits = (/** @type {string} */ text) => text.replace(/e.*|[-.]/gi, '').match(/[1-9](.*[1-9])?|Inf/)?.[0]

/** @param {string} text @returns {{ value: any, spellings: Spellings }} */
export function parse(text) {
  const value = JSON.parse(text)
  if (!unusualNumber.test(text)) return { value, spellings: noSpellings }
  const spellings = new Map()
  /** @param {any} value @param {any} twin The same, with strings for the numbers that would change. @param {string} place */
  function restore(value, twin, place) {
    if (typeof value === 'number' && typeof twin === 'string') {
      spellings.set(place, twin)
      if (significantDigits(`${value}`) !== significantDigits(twin)) return new LongNumber(twin)
    } else if (value && typeof value === 'object') {
      for (const name of Object.keys(value)) value[name] = restore(value[name], twin[name], place + JSON.stringify(name))
    }
    return value
  }
  const quoted = text.replace(stringOrNumber, token => token[0] === '"' || `${Number(token)}` === token ? token : `"${token}"`)
  return { value: quoted === text ? value : restore(value, JSON.parse(quoted), ''), spellings }
}

/**
 * `JSON.stringify` would turn NaN into null, and a promise or a map into {}. In a document, both delete.
 * @param {any} given
 * @param {{ spellings?: Spellings, canDelete?: boolean }} rules
 * @returns {string}
 */
export function stringify(given, { spellings, canDelete } = {}) {
  const marker = [Math.random(), Math.random()].map(each => each.toString(36).slice(2)).join('-') + ':'
  const places = new Map()
  return JSON.stringify(given, function (name, value) {
    const place = places.has(this) ? places.get(this) + JSON.stringify(name) : ''
    const spelling = spellings?.get(place)
    if (value instanceof LongNumber) return marker + value.text
    if (spelling && Object.is(Number(spelling), value)) return marker + spelling
    if (typeof value === 'object') places.set(value, place)
    if (value === undefined && canDelete) throw new TypeError(`The member ${name} is undefined. To delete its znode, leave it out.`)
    const kind = Object.prototype.toString.call(value).slice(8, -1)
    if (/^(Object|Array|String|Boolean|Null)$/.test(kind) || Number.isFinite(value) || value === undefined) return value
    throw new TypeError(`${name || 'The value'} cannot be stored as JSON: ${String(value)}`)
  }).replace(new RegExp(`"${marker}([^"]+)"`, 'g'), '$1')
}

/** Remembers how the documents that a client has read spell their numbers. */
export class Documents {
  constructor() {
    /** @private @type {WeakMap<object, Spellings>} */
    this.byValue = new WeakMap()
    /** @private @type {Map<string, Spellings>} For copies of a value. The oldest read comes first. */
    this.byPath = new Map()
  }

  /** @param {string} path @param {string | import('./patch.js').PatchedText} json @param {string} values */
  decode(path, json, values) {
    // Such a read has no numbers, so it says nothing about their spellings.
    if (values === 'text') return typeof json === 'string' ? JSON.parse(json) : json.parsed().value
    const { value, spellings } = typeof json === 'string' ? parse(json) : json.parsed()
    this.byPath.delete(path)
    if (!spellings.size) return value
    this.byValue.set(value, spellings)
    this.byPath.set(path, spellings)
    if (this.byPath.size > 1000) this.byPath.delete(this.byPath.keys().next().value)
    return value
  }

  /** @param {string} path @param {object} value @param {boolean} canDelete */
  encode(path, value, canDelete) {
    return stringify(value, { spellings: this.byValue.get(value) ?? this.byPath.get(path), canDelete })
  }
}
