// People's changes on the time axis, and the dialog that shows them with their Undo.

import { maySeeHistory, request, subtrees } from './api.js'
import { ask, empty, failure, h, render } from './dom.js'
import { count, parentPath, plural, time } from './format.js'
import { historyView } from './history.js'
import { isWithin } from './paths.js'
import { clockTime, percent, plot } from './time-axis.js'
import { isRoutine } from './timeline.js'

/** @typedef {import('./timeline.js').Change} Change */
/** @typedef {import('./time-axis.js').TimeAxis} TimeAxis */

const mostInDialog = 20
/** Marks that are closer than this become one, which a finger can still hit. */
const markDistanceRem = 1.1

/** @type {Record<string, string>} */
const sentences = {
  message: 'A write with a message.', edit: 'A change by hand.', apply: 'A document was deployed.', deletion: 'Many znodes were deleted.',
  undo: 'A change was undone.', rollback: 'A subtree was rolled back.', import: 'A subtree was imported.',
  copy: 'A subtree was copied.', move: 'A subtree was moved.', members: 'The members have changed.',
}

/** @param {Change} change */
export const changeText = ({ kind, count: times = 1 }) => (sentences[kind] ?? kind) + (times > 1 ? ` (${count(times)} times)` : '')

/** @param {Change[]} changes */
const totalOf = changes => changes.reduce((sum, change) => sum + (change.count ?? 1), 0)

/**
 * @param {Change[]} changes
 * @param {TimeAxis} axis
 * @returns {{ share: number, changes: Change[] }[]}
 */
function groupsOf(changes, axis) {
  /** @type {{ share: number, changes: Change[] }[]} */
  const groups = []
  for (const change of changes.filter(each => each.time >= axis.from)) {
    const [share, last] = [axis.share(change.time), groups.at(-1)]
    if (last && (share - last.share) * axis.widthRem < markDistanceRem) last.changes.push(change)
    else groups.push({ share, changes: [change] })
  }
  return groups
}

/**
 * The row of marks; nothing if the period has none. Rare kinds get their labels first.
 * @param {Change[]} changes
 * @param {TimeAxis} axis
 * @param {AbortSignal} signal Closes the dialog.
 */
export function changeRow(changes, axis, signal) {
  const groups = groupsOf(changes, axis).map(group => ({ ...group, isRare: !group.changes.every(isRoutine) }))
  /** @type {{ middle: number, room: number }[]} */
  const placed = []
  const marks = [...groups].sort((a, b) => Number(b.isRare) - Number(a.isRare)).map(({ share, changes, isRare }) => {
    const kinds = [...new Set(changes.map(change => change.kind))]
    const total = totalOf(changes)
    const texts = [kinds.length === 1 && total > 1 ? `${kinds[0]} ×${total}` : kinds.join(', '), plural(total, 'change')]
    const label = texts.map(text => {
      const room = axis.room(text)
      return { text, room, middle: Math.min(1 - room / 2, Math.max(room / 2, share)) }
    }).find(each => each.room < 1 && placed.every(other => Math.abs(other.middle - each.middle) >= (other.room + each.room) / 2))
    if (label) placed.push(label)
    const key = `${changes[0].zxid} ${changes.at(-1)?.zxid} ${total}`
    return h(isRare ? 'g.mark.rare' : 'g.mark', { 'data-key': key, 'data-kinds': kinds.join(' '), onclick: () => showChanges(changes, signal) },
      h('title', `${kinds.join(', ')} at ${clockTime(changes[0].time, axis.to)}`),
      h('svg', { x: percent(share), y: '72%' }, h('rect', { x: -9, y: -14, width: 18, height: 24 }), h('path', { d: 'M0 -6l6 6l-6 6l-6 -6z' })),
      label && h('text', { x: percent(label.middle), y: '26%' }, label.text))
  })
  return marks.length > 0 && h('div.row.changes', { 'data-key': 'changes' },
    h('div.who', h('strong', 'Changes')), plot(axis, `${plural(totalOf(groups.flatMap(group => group.changes)), 'change')}. The list of events has them too.`, marks))
}

/**
 * Shows what the history has of some marks, as far as the viewer may see it.
 * @param {Change[]} changes
 * @param {AbortSignal} signal
 */
export async function showChanges(changes, signal) {
  const list = h('div.history', empty('Reading the history…'))
  const dialog = ask({ title: totalOf(changes) > 1 ? 'Changes' : 'Change', content: list })
  dialog.classList.add('long')
  const close = () => dialog.close()
  signal.addEventListener('abort', close)
  try {
    const single = changes.some(change => change.count) ? await unmerged(changes, signal) : changes
    const shown = [...single].sort((a, b) => Number(isRoutine(a)) - Number(isRoutine(b)) || b.time - a.time).slice(0, mostInDialog)
    const views = await Promise.all(shown.sort((a, b) => b.time - a.time).map(change => changeView(change, signal, close)))
    const others = totalOf(single) - shown.length
    render(list, views, others > 0 && h('p.muted', `and ${plural(others, 'other change')}. A shorter period shows more of them.`))
  } catch (error) {
    render(list, failure(error))
  }
}

/**
 * The node merges fewer marks for a shorter period.
 * @param {Change[]} changes
 * @param {AbortSignal} signal
 * @returns {Promise<Change[]>}
 */
async function unmerged(changes, signal) {
  const query = { since: Math.min(...changes.map(each => each.firstTime ?? each.time)), until: Math.max(...changes.map(each => each.time)) }
  const { json } = await request('cluster/timeline', { signal, query })
  return json.changes?.filter((/** @type {Change} */ found) => changes.some(each => each.kind === found.kind)) ?? changes
}

/** @param {string} zxid @param {bigint} step */
const neighbour = (zxid, step) => (BigInt('0x' + zxid) + step).toString(16).padStart(16, '0')

/** @param {Change} change @param {AbortSignal} signal @param {() => void} onApplied */
async function changeView(change, signal, onApplied) {
  const heading = h('h3', h(`span.tag.${isRoutine(change) ? 'changed' : 'warning'}`, change.kind), ' ', changeText({ ...change, count: 1 }))
  const without = (/** @type {string} */ reason) => [heading, h('p.muted', `${time(change.time)}, ${change.zxid}. ${reason}`)]
  if (change.kind === 'members') return without('The list of events says how.')
  const owned = subtrees().filter(top => maySeeHistory(top))
  if (!owned.length) return without('Sign in to see it.')
  const query = { scope: 'subtree', since: neighbour(change.zxid, -1n), cursor: neighbour(change.zxid, 1n) }
  const pages = await Promise.all(owned.map(path =>
    request('history', { signal, patience: 60_000, query: { path, ...query } }).catch(error => error.status === 410 ? null : Promise.reject(error))))
  if (pages.includes(null)) return without('The history no longer has it.')
  // After a restore, another transaction can have this zxid.
  const lines = pages.map(page => page.json.transactions.filter((/** @type {Change} */ line) => line.time === change.time)).find(found => found.length)
  if (!lines) return without('The history has no part of it that you may see.')
  let top = lines[0].path
  while (!lines.every((/** @type {{ path: string }} */ line) => isWithin(line.path, top))) top = parentPath(top)
  return [heading, await historyView(top, signal, onApplied).transaction(lines)]
}
