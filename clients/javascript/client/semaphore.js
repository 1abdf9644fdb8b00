import { onAbort } from './time.js'

/** Limits how many requests run at once. The others wait in order. */
export class Semaphore {
  /** @param {number} count */
  constructor(count) {
    /** @private */
    this.free = count
    /** @private @type {Set<() => void>} */
    this.queue = new Set()
  }

  /** Whether `use` would begin at once. */
  get hasRoom() { return this.free > 0 }

  /** @template T @param {AbortSignal} signal Ends the wait. @param {() => Promise<T>} work */
  async use(signal, work) {
    signal.throwIfAborted()
    if (this.free) this.free--
    else await this.turn(signal)
    try {
      return await work()
    } finally {
      const [next] = this.queue
      if (this.queue.delete(next)) next()
      else this.free++
    }
  }

  /** @private @param {AbortSignal} signal @returns {Promise<void>} */
  turn(signal) {
    return new Promise((resolve, reject) => {
      const start = () => { forget(); resolve() }
      const forget = onAbort(signal, () => { this.queue.delete(start); reject(signal.reason) })
      this.queue.add(start)
    })
  }
}
