// The writes that a held node would lose, by path.

import { h, row, table } from './dom.js'
import { childPath, count, time } from './format.js'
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

/** @param {Report} report */
export function lostWritesTable(report) {
  const rows = (report.writesByPath ?? groupTransactions(report))
    .map(each => row(labelOf(each), h('code', labelOf(each)), count(each.writes), time(each.time)))
  return rows.length ? h('div.versions', table(['Path', 'Writes', 'Last'], rows)) : h('p.muted', 'Its report lists no write of a client.')
}
