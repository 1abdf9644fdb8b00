// What a held node would lose: how much, and the writes by path.

import { facts, h, row, table } from './dom.js'
import { childPath, count, plural, time } from './format.js'
import { isWithin, queueOf } from './paths.js'

/** @typedef {{ path: string, subtree: boolean, writes: number, time: number }} Writes */
/** @typedef {{ writesByPath?: Writes[], transactions: { time: number, paths: string[] }[] }} Report */

/** @param {{ path: string, subtree: boolean }} writes */
const labelOf = ({ path, subtree }) => subtree ? childPath(path, '*') : path

/**
 * A node before 0.8 lists only its newest transactions.
 * @param {Report} report
 */
function groupTransactions({ transactions }) {
  /** @type {Map<string, Writes>} */
  const groups = new Map()
  for (const transaction of transactions) {
    for (const path of transaction.paths.filter(each => !isWithin(each, '/aviary') && !isWithin(each, '/zookeeper'))) {
      const place = { path: queueOf(path) ?? path, subtree: queueOf(path) != null }
      groups.set(labelOf(place), { ...place, writes: 1 + (groups.get(labelOf(place))?.writes ?? 0), time: transaction.time })
    }
  }
  return [...groups.values()].sort((a, b) => a.path < b.path ? -1 : 1)
}

/** @param {number | null} transactions */
const extentOf = transactions => transactions == null ? 'all its data' : plural(transactions, 'transaction')

/**
 * The amounts from /v1/cluster, for a page that cannot get the node's report. A node before 0.8 tells none.
 * @param {{ transactions: number | null, writes: number, lastWrite: number | null }} [loss]
 */
export const pendingLoss = loss => loss && facts({
  'Would lose': extentOf(loss.transactions),
  'Writes of clients': count(loss.writes),
  'Last write': loss.lastWrite && time(loss.lastWrite),
})

/** @param {{ lost: number | null, mine: string, common: string | null }} report */
export const reportedLoss = ({ lost, mine, common }) => facts({
  'Would lose': extentOf(lost),
  'Its last transaction': h('code', mine),
  ...common && { 'Last in common': h('code', common) },
})

/** @param {Report} report */
export function lostWritesTable(report) {
  const rows = (report.writesByPath ?? groupTransactions(report))
    .map(each => row(labelOf(each), h('code', labelOf(each)), count(each.writes), time(each.time)))
  return rows.length ? h('div.versions', table(['Path', 'Writes', 'Last'], rows)) : h('p.muted', 'Its report lists no write of a client.')
}
