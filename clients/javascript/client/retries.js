// When a request is sent again, and for how long. Source: docs/internals/calls.md.

import { stopwatch } from './time.js'

/** For how long nodes keep an idempotency key, unless they announce less. */
const usualRetention = 600_000
/** A write is repeated for at most so long. */
export const longestWrite = usualRetention / 2
/** The time after a limit in which a call may learn an outcome, or leave a queue. */
export const allowance = 3000

/**
 * For how long keys are kept, according to a node's answer.
 * @param {Pick<Headers, 'get' | 'has'>} headers
 */
export function retentionIn(headers) {
  const stated = parseInt(headers.get('Aviary-Key-Retention-Ms') ?? '')
  return stated < usualRetention ? stated : usualRetention
}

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
  if (code === 'slot-lost') return false
  if (outcome !== 'not-applied') return repeatable && (outcome === 'unknown' || code === 'node-behind')
  return isOfOneAddress(code) || Boolean(problem.retryable) && !['held', 'no-space', 'too-many-keys'].includes(code)
}

/** Decides whether an idempotency key may still be sent. All requests of one call share it. */
export class Key {
  /** @param {string} text */
  constructor(text) {
    this.target = '/v1/outcomes/' + encodeURIComponent(text)
    /** @private No copy that may have been applied is older. */
    this.age = stopwatch()
    /** @private The time since a node has stated the retention. */
    this.confirmed = () => Infinity
    /** @private */
    this.retention = usualRetention
    /** @private The part of the retention in which the key is sent. */
    this.share = 0.5
    /** Whether a copy with this key may have been applied. */
    this.mayBeUsed = false
    /** @private @type {string | null | undefined} */
    this.token = undefined
  }

  /**
   * Keeps the token of a lost copy, because a token with another name has other keys.
   * @param {string | null} newest
   */
  tokenFor(newest) {
    if (!this.mayBeUsed || this.token === undefined) this.token = newest
    return this.token
  }

  /** The milliseconds in which it may be sent. A short retention does not limit the first copy. */
  get remaining() { return this.share * (this.mayBeUsed ? this.retention : usualRetention) - this.age() }

  /** Whether a node must state the retention before the key is sent again. */
  get needsRetention() { return this.mayBeUsed && this.confirmed() > 1000 }

  /** How a user learns an unknown outcome. */
  get advice() { return this.remaining > 0 ? `see ${this.target}` : 'check the data, because its key has expired (idempotency.retention)' }

  /**
   * Whether this success came so late that the nodes may have forgotten an earlier copy.
   * @param {Pick<Headers, 'get' | 'has'>} headers
   */
  mayHaveDoubled(headers) { return this.mayBeUsed && this.age() > this.retention && !headers.has('Idempotency-Replayed') }

  /** @param {Pick<Headers, 'get' | 'has'>} headers */
  noteAnswer(headers) {
    if (!headers.has('Aviary-Node')) return
    this.confirmed = stopwatch()
    this.retention = Math.min(this.retention, retentionIn(headers))
  }

  /**
   * The key's age counts from the first attempt whose outcome is unknown.
   * @param {() => number} age That of the attempt.
   */
  noteLostCopy(age) {
    if (!this.mayBeUsed) this.age = age
    this.mayBeUsed = true
  }

  /** Adds the time that is kept for learning the outcome of a write. */
  useReserve() { this.share = 0.75 }
}
