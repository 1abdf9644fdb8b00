// The types and real names of keys, which are noted in their folder's value.
// Source: docs/internals/history.md, "Notes".

/** @typedef {{ type?: string, isEscaped?: boolean }} Entry */
/** @typedef {{ text?: string, base64?: string }} Value */

/** @param {string} text */
function parsed(text) {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

/**
 * Null for an ordinary value. An empty value is an empty note.
 * @param {Value | null | undefined} value
 * @returns {Map<string, Entry> | null}
 */
export function noteIn(value) {
  if (!value?.text) return value?.base64 ? null : new Map()
  if (!value.text.startsWith('{"/note":{')) return null
  const note = new Map(Object.entries(parsed(value.text)?.['/note'] ?? {}).map(([name, words]) =>
    [name, { isEscaped: /^escaped/.test(words), type: /string|null|object/.exec(words)?.[0] }]))
  return textOf(note) === value.text ? note : null
}

/**
 * The names of znodes have no surrogates, so strings sort like their bytes.
 * @param {Map<string, Entry>} note
 */
function textOf(note) {
  const members = [...note].filter(([, entry]) => entry.type || entry.isEscaped).sort(([a], [b]) => a < b ? -1 : 1)
    .map(([name, { type, isEscaped }]) => `${JSON.stringify(name)}:"${[isEscaped && 'escaped', type].filter(Boolean).join(' ')}"`)
  return members.length ? `{"/note":{${members.join()}}}` : ''
}

/** @param {string} name @param {Entry} [entry] */
export function realName(name, entry) {
  try {
    return entry?.isEscaped ? decodeURIComponent(name.replace(/%+$/, '')) : name
  } catch {
    return name
  }
}

/**
 * The type of a leaf in an exact read.
 * @param {string} text
 * @param {Entry} [entry]
 */
export function typeOf(text, entry) {
  if (!text) return entry?.type ?? 'string'
  const value = entry?.type === 'string' || text !== text.trim() ? text : parsed(text)
  return Array.isArray(value) ? 'list' : ['number', 'boolean'].includes(typeof value) ? typeof value : 'string'
}

/**
 * What a preview says beside a key whose type changes.
 * @param {{ types?: string[] }} row
 */
export const typeChange = ({ types }) => types ? `${types[0]} → ${types[1]}` : null
