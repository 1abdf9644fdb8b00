// The difference between two values, line by line.

import { valueOfLeaf } from './documents.js'
import { empty, h } from './dom.js'
import { bytesOf, hex, indentJSON, plural } from './format.js'
import { revealLine } from './invisible.js'
import { typeChange } from './notes.js'
import { maskedIfProtected } from './mask.js'

/** Above this number of pairs of lines, the changed part is shown as replaced as a whole. */
const mostPairs = 4_000_000
const mostShownEdits = 100

/** The numbers of the lines in a longest common subsequence of `a` and `b`, which list numbers of lines. */
function commonLines(old, now, a, b) {
  // common[i][j] is the number of lines that a[i…] and b[j…] have in common.
  const common = Array.from({ length: a.length + 1 }, () => new Uint16Array(b.length + 1))
  for (let x = a.length - 1; x >= 0; x--) {
    for (let y = b.length - 1; y >= 0; y--) {
      common[x][y] = old[a[x]] === now[b[y]] ? common[x + 1][y + 1] + 1 : Math.max(common[x + 1][y], common[x][y + 1])
    }
  }
  const pairs = []
  for (let [i, j] = [0, 0]; i < a.length && j < b.length;) {
    if (old[a[i]] === now[b[j]]) pairs.push([a[i++], b[j++]])
    else if (common[i + 1][j] >= common[i][j + 1]) i++
    else j++
  }
  return pairs
}

/** Gives `[sign, line]` for each line, and whether there were too many to compare. */
function compare(old, now) {
  // A line that only one text has differs in any case.
  const shared = (lines, others) => [...lines.keys()].filter(n => others.has(lines[n]))
  const [left, right] = [shared(old, new Set(now)), shared(now, new Set(old))]
  let [start, end] = [0, 0]
  const shorter = Math.min(left.length, right.length)
  while (start < shorter && old[left[start]] === now[right[start]]) start++
  while (end < shorter - start && old[left.at(-1 - end)] === now[right.at(-1 - end)]) end++
  const [a, b] = [left, right].map(numbers => numbers.slice(start, numbers.length - end))
  const isCoarse = a.length * b.length > mostPairs
  const pairs = left.slice(0, start).map((line, n) => [line, right[n]]).concat(
    isCoarse ? [] : commonLines(old, now, a, b),
    left.slice(left.length - end).map((line, n) => [line, right[right.length - end + n]]),
    [[old.length, now.length]])
  const lines = []
  let [i, j] = [0, 0]
  for (const [x, y] of pairs) {
    while (i < x) lines.push(['-', old[i++]])
    while (j < y) lines.push(['+', now[j++]])
    if (i < old.length) lines.push([' ', old[i++]]), j++
  }
  return { lines, isCoarse }
}

/** `old` and `now` are znodes, or null for a znode that does not exist. */
export function difference(old, now, mostShownLines = 2000) {
  const isBinary = old?.base64 || now?.base64
  // JSON is compared in one layout, unless one side is no JSON, or only the layout differs.
  const isJSON = [old, now].every(value => !value || indentJSON(value.text)) && indentJSON(old?.text) !== indentJSON(now?.text)
  const linesOf = value =>
    value ? (isBinary ? hex(bytesOf(value)) : isJSON ? indentJSON(value.text) : value.text ?? '').split('\n') : []
  const { lines, isCoarse } = compare(linesOf(old), linesOf(now))
  const isNearChange = lines.map((_, n) => lines.slice(Math.max(0, n - 3), n + 4).some(([sign]) => sign !== ' '))
  const shown = lines.flatMap((line, n) => isNearChange[n] ? [line] : isNearChange[n - 1] ? [[' ', '…']] : [])
  if (!shown.length) return empty('The values are the same.')
  return h('pre.value.diff', { tabindex: 0 },
    isCoarse && h('span', 'Too many lines differ to compare them, so a block is shown as replaced.'),
    shown.slice(0, mostShownLines).map(([sign, line]) => h({ '+': 'ins', '-': 'del', ' ': 'span' }[sign], `${sign} `, revealLine(line))),
    shown.length > mostShownLines && h('span', `… and ${shown.length - mostShownLines} more lines`))
}

/** A new znode at such a path would be open. */
export const protectionWarning = rows => rows.filter(row => row.endsProtection).map(({ path }) =>
  h('p.notice.warning', `This ends the protection of ${path}. Protect it again before you store a secret there.`))

export const stepsWarning = () => h('p.notice.warning', 'This is too large for one transaction. It can go in steps, but clients then see the states in between.')

/** The answer to a dry run of a document or an undo. Deletions come first, so that none is overlooked. */
export function editList({ results, kept = [], keptProtected = [], skipped = [] }) {
  if (!results.length) return empty('Nothing differs.')
  const valueOf = value => value ? valueOfLeaf(value) : null
  const isOnlyNote = edit => edit.op === 'set' && edit.notes && !edit.old && !edit.new
  const tones = { create: 'created', set: 'changed', delete: 'deleted', acl: 'acl' }
  return h('div.edits',
    protectionWarning(results),
    results.filter(edit => results.length === 1 || !isOnlyNote(edit)).toSorted((a, b) => (b.op === 'delete') - (a.op === 'delete')).slice(0, mostShownEdits).map(edit => [
      h('div.change', h(`span.tag.${tones[edit.op]}`, edit.op), h('span.path', revealLine(edit.label ?? edit.path)), edit.types && h('span.tag.warning', typeChange(edit))),
      Boolean(edit.old || edit.new) && edit.old !== edit.new && maskedIfProtected(edit, difference(valueOf(edit.old), valueOf(edit.new), 200)),
    ]),
    results.length > mostShownEdits && h('p.muted', `and ${plural(results.length - mostShownEdits, 'other znode')}`),
    kept.length > keptProtected.length && h('p.muted', `${plural(kept.length - keptProtected.length, 'ephemeral')} will stay.`),
    keptProtected.length > 0 && h('p.muted', `${plural(keptProtected.length, 'protected part')} will stay.`),
    skipped.length > 0 && h('p.notice.warning', 'Ephemerals belong to their sessions, so only their clients can bring these back:'),
    skipped.slice(0, mostShownEdits).map(path => h('div.change', h('span.tag.warning', 'skip'), h('span.path', revealLine(path)))),
    skipped.length > mostShownEdits && h('p.muted', `and ${plural(skipped.length - mostShownEdits, 'other ephemeral')}`))
}
