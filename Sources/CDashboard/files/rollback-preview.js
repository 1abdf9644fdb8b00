// Shows the dry run of a rollback, with the boxes that leave paths out.

import { request } from './api.js'
import { difference, protectionWarning, stepsWarning } from './diff.js'
import { button, h, render } from './dom.js'
import { count, escapePath, plural, time } from './format.js'
import { revealLine } from './invisible.js'
import { maskedIfProtected } from './mask.js'
import { noteIn, typeChange } from './notes.js'
import { isWithin } from './paths.js'
import { isSpared, kinds } from './rollback-plan.js'

/** @typedef {import('./rollback-plan.js').Plan} Plan */
/** @typedef {import('./rollback-plan.js').Kind} Kind */
/** @typedef {import('./rollback-plan.js').Row} Row */

/** Of each kind of change. */
const mostShownRows = 100
/** Of each kind of change. Each value takes a request. */
const mostShownValues = 10
const mostNamedPaths = 20
const tones = { delete: 'deleted', change: 'changed', create: 'created' }

/** @param {Kind} kind @param {Row} row @param {string} to */
async function valuesOf(kind, { path, protected: isProtected }, to) {
  const read = (/** @type {string=} */ at) => request('znodes' + escapePath(path), { query: { at }, patience: 60_000 })
    .then(({ json }) => noteIn(json) ? null : json, error => error.code === 'no-node' ? null : Promise.reject(error))
  const [old, now] = [kind === 'create' ? null : await read(), kind === 'delete' ? null : await read(to)]
  return (old || now) && maskedIfProtected({ path, protected: isProtected }, difference(old, now, 200))
}

/** @param {import('./rollback-plan.js').InUse} entry */
const lastWrite = entry => `by ${entry.author ?? 'a program'}${entry.time ? `, ${time(entry.time)}` : ''}`

/**
 * Ticking a box sends nothing, and moves nothing.
 * @param {Plan} plan
 * @param {object} options
 * @param {string} options.to The zxid to go back to.
 * @param {string} options.moment The same for people.
 * @param {Set<string>} options.except The ticked paths. The boxes change it.
 * @param {string[]} options.busy The paths that have changed since the previous preview.
 * @returns {Promise<HTMLElement>}
 */
export async function rollbackPreview(plan, { to, moment, except, busy }) {
  /** @type {(() => void)[]} Each brings an element in line with `except`. */
  const updates = []
  const update = () => updates.forEach(each => each())
  const mayLeaveOut = (/** @type {string} */ path) => path !== plan.path && isWithin(path, plan.path)

  /** @param {string} path */
  function box(path) {
    if (!mayLeaveOut(path)) return null
    const onchange = () => {
      if (!except.delete(path)) except.add(path)
      update()
    }
    const input = h('input', { type: 'checkbox', 'aria-label': `Leave out ${path}`, onchange })
    updates.push(() => {
      input.disabled = !except.has(path) && [...except].some(top => isWithin(path, top))
      input.checked = input.disabled || except.has(path)
    })
    return h('label', input, ' Leave out')
  }

  /** @param {string} path @param {string} [remark] */
  const pathLine = (path, remark) => h('div.change', h('span.path', revealLine(path)), remark && h('span.muted', remark), box(path))

  /** @param {string} text @param {{ path: string, remark?: string }[]} entries @param {object} attributes */
  function warning(text, entries, attributes) {
    if (!entries.length) return null
    const paths = entries.map(each => each.path).filter(mayLeaveOut)
    const leaveAllOut = () => {
      for (const path of paths) except.add(path)
      update()
    }
    return h('div.notice.warning', attributes, h('p', text),
      entries.slice(0, mostNamedPaths).map(each => pathLine(each.path, each.remark)),
      entries.length > mostNamedPaths && h('p.muted', `and ${plural(entries.length - mostNamedPaths, 'other path')}`),
      paths.length < entries.length && h('p', `${plan.path} itself cannot be left out. Stop the clients that use it first.`),
      paths.length > 1 && button('Leave them all out', leaveAllOut))
  }

  /** @param {Kind} kind @param {Row} row @param {number} index */
  async function edit(kind, row, index) {
    const element = h('div',
      h('div.change', h(`span.tag.${tones[kind]}`, kind), h('span.path', revealLine(row.label ?? row.path)), Boolean(row.types) && h('span.tag.warning', typeChange(row)), box(row.path)),
      index < mostShownValues && await valuesOf(kind, row, to).catch(error => h('p.muted', error.message)))
    updates.push(() => element.classList.toggle('spared', isSpared(kind, row, [...except])))
    return element
  }

  // The rows that the warnings name come last, so that they hide no other change.
  const named = [...busy, ...plan.inUse.map(each => each.path)].filter(mayLeaveOut).slice(0, mostShownRows)
  const isNamed = (/** @type {Row} */ row) => named.some(top => isWithin(row.path, top))

  /** @param {Kind} kind @param {boolean} ofNamedPaths */
  async function edits(kind, ofNamedPaths) {
    const rows = plan[kind].filter(row => !row.onlyNote && isNamed(row) === ofNamedPaths)
    const unlisted = ofNamedPaths ? 0 : plan.counts[kind] - plan[kind].length
    const others = unlisted + Math.max(0, rows.length - mostShownRows)
    return [
      await Promise.all(rows.slice(0, mostShownRows).map((row, index) => edit(kind, row, index))),
      others > 0 && h('p.muted', `and ${plural(others, 'other znode')} to ${kind}`),
    ]
  }

  const summary = h('p')
  updates.push(() => {
    const paths = [...except]
    const total = (/** @type {Kind} */ kind) => count(plan.counts[kind] - plan[kind].filter(row => isSpared(kind, row, paths)).length)
    render(summary, `It creates ${total('create')}, changes ${total('change')} and deletes ${total('delete')} znodes. Existing ACLs stay as they are.`)
  })
  const changed = new Set(busy)
  const preview = h('div.rollback',
    h('p', `This brings the znode and everything below it back to ${moment}.`),
    warning('Other clients have changed these znodes while you were reading. Leave them out, or confirm the new preview.', busy.map(path => ({ path })), { role: 'alert' }),
    warning('Programs are using these znodes. Going back can rewind a counter, or repeat or delete the jobs of a queue.',
      plan.inUse.filter(each => !changed.has(each.path)).map(each => ({ path: each.path, remark: lastWrite(each) })), { role: 'group', 'aria-label': 'In use' }),
    protectionWarning(plan.delete),
    summary,
    h('div.edits.scroll', { tabindex: 0 },
      await Promise.all([false, true].flatMap(ofNamedPaths => kinds.map(kind => edits(kind, ofNamedPaths)))),
      plan.kept.slice(0, mostShownRows).map(row => h('div.change', h('span.tag.warning', 'cannot restore'), h('span.path', revealLine(row.label ?? row.path)))),
      plan.except.map(path => pathLine(path))),
    !plan.fits && stepsWarning())
  update()
  return preview
}
