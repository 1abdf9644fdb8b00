// The versions of a znode, the difference between two of them, and rollbacks.

import { hasRole, may, request } from './api.js'
import { difference } from './diff.js'
import { ask, button, empty, failure, h, render, row, table } from './dom.js'
import { count, escapePath, time } from './format.js'

export function historyView(path, signal) {
  const [list, comparison] = [h('div.versions'), h('div')]
  let changes = []
  let [limit, hasMore] = [20, false]
  /** The zxids of the two versions that are compared. Until the user chooses, the newest two. */
  let chosen = null
  let compared = null

  const valueAt = at => request('znodes' + escapePath(path), { signal, query: { at } }).then(
    answer => answer.json, error => error.code === 'no-node' ? null : Promise.reject(error))

  async function load() {
    if (!hasRole('owner')) return render(list, empty('Sign in as an administrator to see the history.'))
    const { json } = await request('history', { signal, query: { path, limit } })
    changes = json.transactions
    hasMore = json.next != null && limit < 10_000
    await draw()
  }

  async function draw() {
    if (!changes.length) return render(list, empty('The history has no change of this znode.'))
    const pair = chosen ?? { from: (changes[1] ?? changes[0]).zxid, to: changes[0].zxid }
    const radio = (side, zxid) => h('input', {
      type: 'radio', name: side, value: zxid, 'aria-label': `Compare ${side} ${zxid}`,
      onchange() {
        chosen = { ...compared, [side]: zxid }
        draw()
      },
    })
    render(list,
      h('p.muted', 'Choose two versions, From and To, to see their difference below.'),
      table(['From', 'To', 'Time', 'Change', 'Version', may('admin') ? 'Restore' : 'Transaction'], changes.map(change => row(
        change.zxid + change.type, radio('from', change.zxid), radio('to', change.zxid), time(change.time), change.type, count(change.version),
        may('admin') ? button('Roll back…', () => askToRollBack(path, change), { 'aria-label': `Roll back to ${change.zxid}` }) : h('code', change.zxid)))),
      hasMore && button('Older changes', () => {
        limit = Math.min(10_000, 4 * limit)
        load().catch(error => render(comparison, failure(error)))
      }))
    for (const input of list.querySelectorAll('input')) input.checked = input.value === pair[input.name]
    if (pair.from === compared?.from && pair.to === compared?.to) return
    compared = pair
    const view = await Promise.all([valueAt(pair.from), valueAt(pair.to)]).then(values => difference(...values), failure)
    if (compared === pair) render(comparison, view)
  }

  return { element: h('div', list, comparison), load }
}

/** Shows the dry run. The rollback is applied only if it still makes exactly these changes. */
async function askToRollBack(path, { zxid: to, time: moment }) {
  const title = `Roll back ${path}`
  let dryRun
  try {
    dryRun = await request('rollbacks', { method: 'POST', onlyReads: true, body: { path, to, dryRun: true, limit: 100 } })
  } catch (error) {
    return ask({ title, content: failure(error) })
  }
  const { counts, fits } = dryRun.json
  if (!counts.create && !counts.change && !counts.delete) return ask({ title, content: empty('The subtree already has this state.') })
  const kinds = { create: 'create', change: 'change', delete: 'delete', kept: 'cannot restore' }
  ask({
    title,
    content: [
      h('p', `This brings the znode and everything below it back to ${time(moment)}. It creates ${count(counts.create)}, changes ${count(counts.change)} and deletes ${count(counts.delete)} znodes. ACLs stay as they are.`),
      table(['Will', 'Znode'], Object.entries(kinds).flatMap(([kind, verb]) => dryRun.json[kind].map(znode => row(kind + znode.path, verb, h('code', znode.path))))),
      !fits && h('p.notice.warning', 'This needs several transactions, so clients can see the states in between.'),
    ],
    action: 'Roll back',
    isDangerous: true,
    submit: () => request('rollbacks', { method: 'POST', body: { path, to, atomic: fits }, headers: { 'If-Match': dryRun.tag } }),
  })
}
