// Asks for a rollback, and applies it only if it still does what the user has seen.

import { request } from './api.js'
import { ask, empty, h } from './dom.js'
import { askToWrite } from './message.js'
import { busyPaths, changedPaths, isEmpty, predicts } from './rollback-plan.js'
import { rollbackPreview } from './rollback-preview.js'

/** @typedef {import('./rollback-plan.js').Plan} Plan */

/** The most that a node lists. Only listed znodes can be compared. */
const mostRows = 10_000
/** How often one click plans again, while the changes stay the same. */
const mostAttempts = 5

/** @param {string} path @param {string} to @param {string[]} except @returns {Promise<Plan>} */
async function dryRun(path, to, except) {
  const body = { path, to, except, dryRun: true, limit: mostRows }
  const { json, tag } = await request('rollbacks', { method: 'POST', onlyReads: true, patience: 60_000, body })
  return { inUse: [], ...json, tag, except }
}

/**
 * @param {object} rollback
 * @param {'Roll back' | 'Restore'} rollback.action
 * @param {string} rollback.path
 * @param {string} rollback.to The zxid to go back to.
 * @param {string} rollback.moment The same for people.
 * @param {() => void} rollback.onApplied
 */
export async function askToRollBack({ action, path, to, moment, onApplied }) {
  const title = `${action} ${path}`
  /** The plan in the dialog. */
  let seen = await dryRun(path, to, [])
  if (isEmpty(seen)) {
    return ask({ title, content: empty(seen.counts.kept ? 'Only ephemerals differ, and they belong to their sessions.' : 'The subtree already has this state.') })
  }
  /** @type {Set<string>} */
  const except = new Set()
  const label = () => seen.fits ? action : `${action} in steps`
  const content = h('div', await rollbackPreview(seen, { to, moment, except, busy: [] }))

  /** @param {Plan} plan */
  const isApproved = plan => plan.tag === seen.tag ||
    (plan.fits || !seen.fits) && predicts(seen, plan.except) && predicts(plan, plan.except) && !changedPaths(seen, plan).length

  /** @param {Plan} plan @param {boolean} hasBegun Whether some steps were applied. */
  async function askAgain(plan, hasBegun) {
    const remaining = new Set([...plan.delete, ...plan.change].map(row => row.path))
    // The znodes that those steps have restored differ too, but no other client has changed them.
    const base = hasBegun ? { ...seen, create: plan.create, delete: seen.delete.filter(row => remaining.has(row.path)), change: seen.change.filter(row => remaining.has(row.path)) } : seen
    const busy = busyPaths(base, plan)
    const preview = await rollbackPreview(plan, { to, moment, except, busy })
    const outcome = hasBegun ? 'Only a part was rolled back. This is the rest.' : 'Nothing was changed yet. This is the new preview.'
    content.replaceChildren(h('p.notice.critical', { role: 'status' }, outcome), preview)
    seen = plan
    dialog.querySelector('.actions > :last-child').textContent = label()
    dialog.scrollTop = 0
  }

  async function submit() {
    const paths = [...except].sort()
    let plan = `${paths}` === `${seen.except}` ? seen : await dryRun(path, to, paths)
    let hasBegun = false
    for (let attempt = 0; attempt < mostAttempts && dialog.open && !hasBegun && isApproved(plan); attempt++) {
      try {
        const body = { path, to, except: paths, atomic: plan.fits }
        await request('rollbacks', { method: 'POST', patience: 600_000, body, headers: { 'If-Match': plan.tag } })
        return onApplied()
      } catch (/** @type {any} */ error) {
        if (error.status !== 412) throw error
        hasBegun = error.outcome !== 'not-applied'
        plan = await dryRun(path, to, paths)
      }
    }
    await askAgain(plan, hasBegun)
    return false
  }

  const dialog = askToWrite({ title, content, action: label(), isDangerous: seen.counts.change + seen.counts.delete > 0, submit })
  dialog.classList.add('long')
}
