// The difference between two values, line by line.

import { empty, h } from './dom.js'
import { bytesOf, hex, indentJSON } from './format.js'

/** Above this number of pairs of lines, the changed part is shown as replaced as a whole. */
const mostPairs = 4_000_000
const mostShownLines = 2000

/** Returns `[sign, line]` for each line. The lines with the sign ' ' are a longest common subsequence. */
function compare(old, now) {
  let [start, end] = [0, 0]
  const shorter = Math.min(old.length, now.length)
  while (start < shorter && old[start] === now[start]) start++
  while (end < shorter - start && old.at(-1 - end) === now.at(-1 - end)) end++
  const [a, b] = [old, now].map(lines => lines.slice(start, lines.length - end))
  const changes = []
  let [i, j] = [0, 0]
  if (a.length * b.length <= mostPairs) {
    // common[i][j] is the number of lines that a[i…] and b[j…] have in common.
    const common = Array.from({ length: a.length + 1 }, () => new Uint16Array(b.length + 1))
    for (let x = a.length - 1; x >= 0; x--) {
      for (let y = b.length - 1; y >= 0; y--) {
        common[x][y] = a[x] === b[y] ? common[x + 1][y + 1] + 1 : Math.max(common[x + 1][y], common[x][y + 1])
      }
    }
    while (i < a.length && j < b.length) {
      if (a[i] === b[j]) changes.push([' ', a[i++]]), j++
      else changes.push(common[i + 1][j] >= common[i][j + 1] ? ['-', a[i++]] : ['+', b[j++]])
    }
  }
  const mark = (sign, lines) => lines.map(line => [sign, line])
  return mark(' ', old.slice(0, start))
    .concat(changes, mark('-', a.slice(i)), mark('+', b.slice(j)), mark(' ', old.slice(old.length - end)))
}

/** `old` and `now` are znodes, or null for a znode that does not exist. */
export function difference(old, now) {
  const isBinary = old?.base64 || now?.base64
  const linesOf = value =>
    value ? (isBinary ? hex(bytesOf(value)) : indentJSON(value.text) ?? value.text ?? '').split('\n') : []
  const lines = compare(linesOf(old), linesOf(now))
  const isNearChange = lines.map((_, n) => lines.slice(Math.max(0, n - 3), n + 4).some(([sign]) => sign !== ' '))
  const shown = lines.flatMap((line, n) => isNearChange[n] ? [line] : isNearChange[n - 1] ? [[' ', '…']] : [])
  if (!shown.length) return empty(old?.text === now?.text ? 'The values are the same.' : 'Only the white space differs.')
  return h('pre.value.diff', { tabindex: 0 },
    shown.slice(0, mostShownLines).map(([sign, line]) => h({ '+': 'ins', '-': 'del', ' ': 'span' }[sign], `${sign} ${line}`)),
    shown.length > mostShownLines && h('span', `… and ${shown.length - mostShownLines} more lines`))
}
