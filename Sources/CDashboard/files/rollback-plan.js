// Compares the dry runs of a rollback, and finds the paths to leave out. It sends and draws nothing.

import { parentPath } from './format.js'
import { isWithin, queueOf } from './paths.js'

/** @typedef {'delete' | 'change' | 'create'} Kind */
/** @typedef {{ path: string, mzxid?: string, label?: string, types?: string[], protected?: boolean, onlyNote?: boolean, recreated?: boolean }} Row */
/** @typedef {{ path: string, author?: string, time?: number }} InUse */
/**
 * @typedef {Record<Kind | 'kept', Row[]> & {
 *   path: string, tag: string, fits: boolean, counts: Record<Kind | 'kept', number>, except: string[], inUse: InUse[]
 * }} Plan The answer to a dry run, with its `ETag`.
 */

/** @type {Kind[]} Deletions come first, so that none is overlooked. */
export const kinds = ['delete', 'change', 'create']

/** @param {Plan} plan */
export const isEmpty = plan => kinds.every(kind => !plan.counts[kind])

/**
 * Whether a row has no effect if these paths are left out. Their ancestors are not deleted either.
 * @param {Kind} kind @param {Row} row @param {string[]} except
 */
export const isSpared = (kind, row, except) =>
  except.some(path => isWithin(row.path, path) || kind === 'delete' && isWithin(path, row.path))

/**
 * Whether the rows of `seen` tell all that a rollback without `except` would have done.
 * @param {Plan} seen @param {string[]} except
 */
export const predicts = (seen, except) =>
  kinds.every(kind => seen[kind].length === seen.counts[kind]) && seen.except.every(path => except.some(top => isWithin(path, top)))

/**
 * What a plan does to each znode, and to which version. A folder's note only follows its keys.
 * @param {Plan} plan @param {string[]} except
 */
function effects(plan, except) {
  /** @type {Map<string, string>} */
  const byPath = new Map()
  for (const kind of kinds) {
    for (const row of plan[kind].filter(each => !each.onlyNote && !isSpared(kind, each, except))) {
      byPath.set(row.path, `${byPath.get(row.path) ?? ''}${kind} ${row.mzxid} `)
    }
  }
  return byPath
}

/**
 * The znodes that `now` treats otherwise than `seen`, apart from those that either leaves out.
 * @param {Plan} seen @param {Plan} now
 */
export function changedPaths(seen, now) {
  const except = [...seen.except, ...now.except]
  const [before, after] = [effects(seen, except), effects(now, except)]
  return [...new Set([...before.keys(), ...after.keys()])].filter(path => before.get(path) !== after.get(path)).sort()
}

/**
 * The paths to offer for leaving out. A queue is named by its folder. So is a folder in which several
 * znodes have come or gone, because the next ones will have other names.
 * @param {Plan} seen @param {Plan} now
 */
export function busyPaths(seen, now) {
  const changed = changedPaths(seen, now)
  const [before, after] = [seen, now].map(plan => new Map([...plan.delete, ...plan.create].map(row => [row.path, Boolean(row.mzxid)])))
  /** @type {Map<string, number>} */
  const turnover = new Map()
  for (const path of [...changed.filter(each => before.get(each) !== after.get(each)), ...now.except]) {
    turnover.set(parentPath(path), 1 + (turnover.get(parentPath(path)) ?? 0))
  }
  const named = new Set(changed.map(path => {
    const folder = parentPath(path)
    const hasTurnover = before.get(path) !== after.get(path) && (turnover.get(folder) ?? 0) > 1
    return (queueOf(path) || hasTurnover) && folder !== now.path && path !== now.path ? folder : path
  }))
  const hasNamedAncestor = (/** @type {string} */ path) => {
    for (let folder = parentPath(path); folder.length > now.path.length; folder = parentPath(folder)) {
      if (named.has(folder)) return true
    }
    return false
  }
  return [...named].filter(path => !hasNamedAncestor(path))
}
