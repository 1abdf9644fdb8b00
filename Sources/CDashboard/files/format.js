// Numbers, times, paths and values as text.

import { noteIn } from './notes.js'

export const count = number => number?.toLocaleString('en-US') ?? '–'

export const plural = (number, one, many = one + 's') => `${count(number)} ${number === 1 ? one : many}`

export function size(bytes) {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10))
  return `${(bytes / 1024 ** power).toFixed(power ? 1 : 0)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`
}

export function duration(ms) {
  if (ms < 1000) return `${+ms.toPrecision(2)} ms`
  const [unit, length] = [['d', 864e5], ['h', 36e5], ['min', 6e4], ['s', 1e3]].find(each => ms >= each[1])
  return `${+(ms / length).toFixed(1)} ${unit}`
}

/** The Swedish format is that of ISO 8601, in the local time zone. */
const dateFormat = new Intl.DateTimeFormat('sv', { dateStyle: 'short', timeStyle: 'medium' })
export const time = ms => dateFormat.format(ms)

export const escapePath = path => path.split('/').map(encodeURIComponent).join('/')
export const childPath = (parent, name) => (parent === '/' ? '' : parent) + '/' + name
export const parentPath = path => path.slice(0, path.lastIndexOf('/')) || '/'
export const nameOf = path => path.slice(path.lastIndexOf('/') + 1)
export const isLockEntry = path => /(__r?lock__|\/_c_[^/]*-(lock-|latch-|__READ__|__WRIT__))-?\d{10}$/.test(path)
export const treeLink = path => '#/tree' + escapePath(path)

/** The beginning of the value of a znode or an event. */
export const preview = value => value.protected && (value.text || value.base64) ? '••••••' : value.base64 ? '(binary)' : noteIn(value) ? '' : value.text?.slice(0, 200) ?? ''

export const bytesOf = value => value.base64
  ? Uint8Array.from(atob(value.base64), character => character.charCodeAt(0))
  : new TextEncoder().encode(value.text ?? '')

const hexDigits = bytes => Array.from(bytes, byte => byte.toString(16).padStart(2, '0')).join(' ')

function lines(bytes) {
  return Array.from({ length: Math.ceil(bytes.length / 16) }, (_, n) => bytes.subarray(16 * n, 16 * n + 16))
}

/** Sixteen bytes on each line, as `parseHex` reads them. */
export const hex = bytes => lines(bytes).map(hexDigits).join('\n')

export function parseHex(text) {
  const digits = text.replace(/\s/g, '')
  if (digits.length % 2 || /[^0-9a-f]/i.test(digits)) throw new Error('Each byte must be two hex digits.')
  return Uint8Array.from(digits.match(/../g) ?? [], pair => parseInt(pair, 16))
}

/** Offsets, bytes and characters, as `hexdump -C` shows them. */
export const hexDump = bytes => lines(bytes).map((line, number) => {
  const characters = String.fromCharCode(...line).replace(/[^ -~]/g, '.')
  return `${(16 * number).toString(16).padStart(6, '0')}  ${hexDigits(line).padEnd(47)}  ${characters}`
}).join('\n')

/**
 * Indents a JSON object or array; null for any other text. It works on the text, because parsing
 * would round long numbers.
 */
export function indentJSON(text) {
  try {
    if (!(JSON.parse(text) instanceof Object)) return null
  } catch {
    return null
  }
  let depth = 0
  const newline = () => '\n' + '  '.repeat(Math.min(depth, 40))
  return text.replace(/"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g, token => {
    if (token === '{' || token === '[') return depth++, token + newline()
    if (token === '}' || token === ']') return depth--, newline() + token
    return token === ',' ? ',' + newline() : token === ':' ? ': ' : token.trim()
  })
}
