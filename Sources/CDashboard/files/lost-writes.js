// What a held node would lose: how much, and the writes by path.

import { facts, h, row, table } from './dom.js'
import { childPath, count, plural, time } from './format.js'

/** @typedef {{ path: string, subtree: boolean, writes: number, time: number }} Writes */
/** @typedef {{ writesByPath: Writes[] }} Report */

/** @param {{ path: string, subtree: boolean }} writes */
const labelOf = ({ path, subtree }) => subtree ? childPath(path, '*') : path

/** @param {number | null} transactions */
const extentOf = transactions => transactions == null ? 'all its data' : plural(transactions, 'transaction')

/**
 * The amounts from /v1/cluster, for a page that cannot get the node's report.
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
  const rows = report.writesByPath
    .map(each => row(labelOf(each), h('code', labelOf(each)), count(each.writes), time(each.time)))
  return rows.length ? h('div.versions', table(['Path', 'Writes', 'Last'], rows)) : h('p.muted', "Its report lists no write of a client. Transactions without one open or close sessions, or are the members' own.")
}
