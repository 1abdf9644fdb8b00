// When a request is sent again, and for how long. Source: docs/reference/clients.md.

/** A write is repeated for at most so long. Nodes keep its idempotency key for twice as long. */
export const longestWrite = 300_000
/** An older key is neither sent nor cancelled. */
export const oldestKey = 450_000
/** The time after a limit in which a call may learn an outcome, or leave a queue. */
export const allowance = 3000

/** @param {number} round Counts from 0. @param {number} chance From 0 to 1. */
export const pauseAfter = (round, chance = Math.random()) => Math.min(100 * 2 ** round, 2000) * (1 - chance / 2)

/**
 * For how long an address may be silent.
 * @param {number} round
 */
export const patienceIn = round => 2000 + 4000 * Math.min(round, 2)

/**
 * An attempt without time for its answer would only make the outcome of a write unknown.
 * @param {number} remaining
 * @param {number} timeout
 */
export const isWorthTrying = (remaining, timeout) => remaining > Math.min(500, timeout / 4)

/**
 * Such an error is final only if all addresses give it.
 * @param {string | undefined} code
 */
export const isOfOneAddress = code => code === 'certificate' || code === 'origin'

/**
 * Whether the next address gets the request after this error.
 * @param {import('./error.js').AviaryError} error
 * @param {boolean} repeatable
 */
export function isTemporary({ code, outcome, problem }, repeatable) {
  if (outcome !== 'not-applied') return repeatable && (outcome === 'unknown' || code === 'node-behind')
  return isOfOneAddress(code) || Boolean(problem.retryable) && !['held', 'no-space', 'too-many-keys'].includes(code)
}
