// The changes of a subtree, with the ways back: undo, restore and rollback.

import { hasRole, maySeeHistory, request } from './api.js'
import { difference, editList } from './diff.js'
import { button, empty, failure, h, pathLink, render } from './dom.js'
import { parentPath, plural, time } from './format.js'
import { HistoryPages } from './history-pages.js'
import { typesBetween } from './keys.js'
import { noteIn, typeChange } from './notes.js'
import { maskedIfProtected } from './mask.js'
import { askToWrite } from './message.js'
import { askToRollBack } from './rollback.js'

/** Of one transaction. */
const mostShownChanges = 5

const before = zxid => (BigInt('0x' + zxid) - 1n).toString(16).padStart(16, '0')

export function historyView(path, signal, /** @type {(() => void) | null} */ afterChange = null) {
  const element = h('div.history', { tabindex: -1 })
  /** The element of each transaction, by its zxid. It is made once, so that its buttons keep the focus. */
  let known = new Map()
  let pages = new HistoryPages(path, signal)
  let newestDraw = 0

  async function load() {
    if (!maySeeHistory(path)) return render(element, empty('Sign in to see the history.'))
    await pages.lookForNewer()
    await draw()
  }

  const showNewest = () => pages.loadNewest().then(draw)
  const onApplied = afterChange ?? (() => void showNewest().catch(error => render(element, failure(error))))

  async function draw() {
    if (!pages.isLoaded) return
    const number = ++newestDraw
    const { changes, beginning, hasOlder, newerLabel } = pages
    const groups = [...Map.groupBy(changes, change => change.zxid)]
    const articles = new Map(await Promise.all(groups.map(async ([zxid, changes]) => [zxid, known.get(zxid) ?? await transaction(changes)])))
    if (number !== newestDraw) return
    known = articles
    const hadFocus = element.contains(document.activeElement)
    render(element,
      groups.length > 0 && h('div.newer', newerLabel ? button(newerLabel, showNewest, { 'data-key': 'newer' }) : h('span.muted', 'No newer changes')),
      groups.length ? [...known.values()] : empty('The history has no change at or below this znode.'),
      beginning && h('p.muted', `This node's history begins ${beginning.time == null ? `after ${beginning.after}` : `on ${time(beginning.time)}`}, so earlier changes are not listed.`),
      hasOlder && button('Older changes', () => pages.loadOlder().then(draw)))
    if (hadFocus) keepFocus()
  }

  /** An undo can push its own entry off the end of the list. */
  function keepFocus() {
    if (document.activeElement === document.body) element.focus({ preventScroll: true })
  }

  async function transaction(changes) {
    const [{ zxid, author, message, time: moment }] = changes
    const deleted = new Set(changes.filter(change => change.type === 'deleted').map(change => change.path))
    const shown = changes.toSorted((a, b) => a.path < b.path ? -1 : 1).slice(0, mostShownChanges)
    const query = { path: shown.map(change => change.path), since: before(zxid), include: 'value,previous', limit: 1 }
    const events = await request('events', { signal, query }).then(answer => answer.json.events, error => error.status < 500 ? [] : Promise.reject(error))
    const eventOf = change => events.find(each => each.zxid === zxid && each.path === change.path && each.type === change.type)
    const retypings = await Promise.all(shown.map(eventOf).map(event =>
      event?.type === 'changed' ? typesBetween(event.path, [{ at: before(zxid), znode: event.previous }, { at: zxid, znode: event }], signal).then(typeChange) : null))
    const mayChange = hasRole('owner', path)
    return h('article', { 'data-key': zxid },
      h('header',
        h('p', author && [h('strong', author), ' '], h('span.muted', time(moment), ' ', h('code', zxid))),
        mayChange && h('div.actions',
          button('Undo', () => askToUndo(zxid, onApplied, keepFocus), { 'aria-label': `Undo ${zxid}` }),
          !deleted.has(path) && button('Back to this state', () => askToRollBack({ action: 'Roll back', path, to: zxid, moment: `its state after the change at ${time(moment)}`, onApplied }), { class: 'back', 'aria-label': `Back to this state, ${zxid}` }))),
      message && h('p.message', message),
      shown.map((change, n) => {
        const [event, retyping] = [eventOf(change), retypings[n]]
        const [old, now] = [event?.previous, event].map(value => noteIn(value) ? null : value)
        const isTop = change.type === 'deleted' && !deleted.has(parentPath(change.path))
        return [
          h('div.change', h(`span.tag.${change.type}`, change.type), pathLink(change.path), retyping && h('span.tag.warning', retyping),
            mayChange && isTop && button('Restore', () => askToRestore(change, onApplied), { 'aria-label': `Restore ${change.path}` })),
          (event?.forgotten || event?.previous?.forgotten) && h('p.muted', 'An administrator has withdrawn a value of this change.'),
          (old || now) && !(retyping && old?.text === now?.text) && maskedIfProtected(event, difference(old, now, 40)),
        ]
      }),
      changes.length > shown.length && h('p.muted', `and ${plural(changes.length - shown.length, 'other znode')}`))
  }

  /** Lets the next `load` begin with the newest changes. */
  function release() {
    pages = new HistoryPages(path, signal)
    newestDraw++
    element.replaceChildren()
  }

  return { element, load, release, transaction }
}

async function askToUndo(zxid, onApplied, onClose) {
  const { json } = await request('undo', { method: 'POST', onlyReads: true, patience: 60_000, body: { zxid, dryRun: true } })
  askToWrite({
    title: 'Undo this change?', content: [h('p', 'Later changes of other znodes stay.'), editList(json)],
    action: 'Undo', submit: () => request('undo', { method: 'POST', patience: 60_000, body: { zxid } }).then(onApplied),
  }).addEventListener('close', onClose)
}

/** ZooKeeper's clients delete a folder znode by znode. So this goes back to the first deletion of the run. */
async function askToRestore(deletion, onApplied) {
  const { json } = await request('history', { patience: 60_000, query: { path: deletion.path, scope: 'subtree', limit: 10_000 } })
  let first = deletion
  const isWhole = json.transactions.filter(each => each.zxid === deletion.zxid).length > 1
  for (const change of json.transactions.filter(each => each.zxid < deletion.zxid)) {
    // `deleteall` and large deletions go on without a pause.
    if (change.type !== 'deleted' || change.session !== first.session || first.time - change.time > (isWhole ? 500 : 2000)) break
    first = change
  }
  return askToRollBack({ action: 'Restore', path: deletion.path, to: before(first.zxid), moment: `its state before the deletion at ${time(first.time)}`, onApplied })
}
