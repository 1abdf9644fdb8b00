// Lets a busy client use its idempotency keys again.
// Source: docs/internals/zookeeper/semantics.md, "Slots".

import { retentionIn } from './retries.js'
import { stopwatch } from './time.js'

/** After so long without an offer, the ensemble may have been restored. */
const maxIdle = 1000

/**
 * @typedef {object} KeySlot A key, and the number of its next write.
 * @property {string | null} token The credentials that may use the slot.
 * @property {string} key
 * @property {number} number
 * @property {() => number} age
 */

/** @param {Pick<Crypto, 'getRandomValues'>} random */
export const newKey = random => random.getRandomValues(new Uint32Array(4)).join('-')

/**
 * The `Idempotency-Key` for all copies of one write.
 * @param {KeySlot} slot
 * @param {Pick<Crypto, 'getRandomValues'>} random
 */
export function newHeader({ key, number }, random) {
  if (!number) return key
  const nonce = Array.from(random.getRandomValues(new Uint32Array(2)), word => word.toString(16).padStart(8, '0'))
  return `${key} ${number} ${nonce.join('')}`
}

/** The slots that no write is using. */
export class KeySlots {
  constructor() {
    /** @private @type {{ slot: KeySlot, maxAge: number }[]} */
    this.free = []
    /** @private */
    this.idle = stopwatch()
  }

  /**
   * @param {string | null} token
   * @param {Pick<Crypto, 'getRandomValues'>} random
   * @returns {KeySlot}
   */
  take(token, random) {
    this.dropAllIfIdle()
    for (let each; (each = this.free.pop());) {
      if (each.slot.token === token && each.slot.age() < each.maxAge) return each.slot
    }
    return { token, key: newKey(random), number: 0, age: stopwatch() }
  }

  /**
   * @param {KeySlot} slot
   * @param {Pick<Headers, 'get' | 'has'>} headers Those of the successful answer to the slot's write.
   */
  keepIfOffered(slot, headers) {
    const number = slot.number + 1
    if (headers.get('Aviary-Key-Next') !== `${number}`) return
    this.dropAllIfIdle()
    this.idle = stopwatch()
    this.free.push({ slot: { ...slot, number }, maxAge: retentionIn(headers) / 10 })
  }

  /** @private */
  dropAllIfIdle() {
    if (this.idle() >= maxIdle) this.free = []
  }
}
