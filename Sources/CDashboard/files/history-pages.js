// The part of a subtree's history that the page shows. It changes only when the user asks, so that
// no other transaction's button moves under the pointer.

import { request } from './api.js'
import { count, plural } from './format.js'

/** @typedef {{ zxid: string }} Change */

const firstPageChanges = 20
const mostChanges = 10_000
const mostCountedChanges = 1000

export class HistoryPages {
  /** @type {Change[]} The newest first. */
  changes = []
  isLoaded = false
  /** @type {{ after: string, time: number | null } | undefined} Set if the changes reach the start of the node's history. */
  beginning
  /** @type {string | null} */
  #cursor = null
  #newer = { transactions: 0, isLowerBound: false }
  /** Grows with each new list, so that a late answer about an earlier list is dropped. */
  #generation = 0
  #read

  /** @param {string} path @param {AbortSignal} signal */
  constructor(path, signal) {
    this.#read = async (/** @type {object} */ query) =>
      (await request('history', { signal, patience: 60_000, query: { path, scope: 'subtree', ...query } })).json
  }

  get hasOlder() {
    return this.#cursor != null && this.changes.length < mostChanges
  }

  /** Such as "12 newer changes"; empty if there are none. */
  get newerLabel() {
    const { transactions, isLowerBound } = this.#newer
    if (!isLowerBound) return transactions ? plural(transactions, 'newer change') : ''
    return transactions ? `${count(transactions)}+ newer changes` : 'Newer changes'
  }

  async loadNewest() {
    const generation = ++this.#generation
    const page = await this.#read({ limit: firstPageChanges })
    if (generation !== this.#generation) return
    this.#generation++
    this.#newer = { transactions: 0, isLowerBound: false }
    this.#show(page.transactions, page)
  }

  /** Doubles the list. */
  async loadOlder() {
    const generation = this.#generation
    const page = await this.#read({ cursor: this.#cursor, limit: Math.min(this.changes.length, mostChanges - this.changes.length) })
    if (generation === this.#generation) this.#show(this.changes.concat(page.transactions), page)
  }

  /** Counts the transactions after the list. An empty list has nothing to hold still, so it gets them. */
  async lookForNewer() {
    if (!this.changes.length) return this.loadNewest()
    if (this.#newer.isLowerBound) return
    const generation = this.#generation
    // With 410, the node's history no longer reaches back to the list.
    const page = await this.#read({ since: this.changes[0].zxid, limit: mostCountedChanges })
      .catch(error => error.status === 410 ? null : Promise.reject(error))
    if (generation !== this.#generation) return
    this.#newer = {
      transactions: new Set(page?.transactions.map((/** @type {Change} */ change) => change.zxid)).size,
      isLowerBound: !page || page.next != null,
    }
  }

  /** @param {Change[]} changes @param {any} lastPage */
  #show(changes, lastPage) {
    this.isLoaded = true
    this.changes = changes
    this.beginning = lastPage.beginning
    this.#cursor = lastPage.next
  }
}
