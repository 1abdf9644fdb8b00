import { following, sleep, stopwatch } from './time.js'

/**
 * One stream that wakes all subscriptions of a client. Each then reads what it needs from its own
 * position. So a slow or refused one holds up no other, and a ring too many does no harm.
 */
export class Bell {
  /** @param {import('./sender.js').Sender} sender */
  constructor(sender) {
    /** @private */
    this.sender = sender
    /** @private @type {Set<{ path: string, ring: (zxid: string) => void }>} */
    this.listeners = new Set()
    /** @private */
    this.stream = new AbortController()
    /** @private Whether the stream has not rung yet, and whether it must start again after that. */
    this.start = { isPending: false, isStale: false }
  }

  /**
   * Yields at once, and whenever the subtree may have changed: the zxid of the change, or ''.
   * @param {string} path
   * @param {AbortSignal} [signal]
   * @returns {AsyncGenerator<string>}
   */
  async * changes(path, signal) {
    yield ''
    /** @type {string | null} */
    let due = null
    let wake = () => {}
    const listener = { path, ring: (/** @type {string} */ zxid) => { due = zxid; wake() } }
    const end = following(signal)
    end.signal.throwIfAborted()
    end.signal.addEventListener('abort', () => {
      this.listeners.delete(listener)
      this.restart()
      wake()
    })
    this.listeners.add(listener)
    this.restart()
    try {
      for (;;) {
        if (due === null && !end.signal.aborted) await new Promise(resolve => wake = () => resolve(null))
        end.signal.throwIfAborted()
        const zxid = due ?? ''
        due = null
        yield zxid
      }
    } finally {
      end.abort()
    }
  }

  /** Opens the stream anew, at the node that the sender prefers now. */
  restart() {
    // If each new subscription aborted the start, a busy program would never hear a ring.
    if (this.start.isPending && this.listeners.size) return void (this.start.isStale = true)
    this.start = { isPending: this.listeners.size > 0, isStale: false }
    this.stream.abort()
    this.stream = new AbortController()
    if (this.listeners.size) this.listen(this.stream.signal)
  }

  /** @private @param {string} zxid @param {string} [changed] Without it, all are woken. */
  ring(zxid, changed) {
    for (const { path, ring } of this.listeners) {
      if (!changed || path === '/' || `${changed}/`.startsWith(path + '/')) ring(zxid)
    }
    this.start.isPending = false
    if (this.start.isStale) this.restart()
  }

  /** @private @param {AbortSignal} signal */
  async listen(signal) {
    const query = { path: [...new Set([...this.listeners].map(each => each.path))], scope: 'subtree', since: '', wait: '' }
    const onLine = (/** @type {any} */ line) => {
      query.since = line.cursor ?? line.next
      if (line.path) this.ring(line.zxid, line.path)
    }
    const request = { query, signal, onLine, timeout: 0, headers: { Accept: 'application/x-ndjson' } }
    // Subscriptions often begin together.
    await sleep(10, signal)
    while (!signal.aborted) {
      try {
        const { json } = await this.sender.send('/v1/events', { query: { path: query.path }, signal, timeout: 0 })
        signal.throwIfAborted()
        query.since = json.next
        this.ring(json.next.slice(0, 16))
        // Each minute all are woken, so that the history never drops the cursor of a quiet one.
        for (const age = stopwatch(); age() < 60_000;) {
          const pause = sleep(1000, signal)
          await withConnection(mayStream => {
            query.wait = mayStream ? '10s' : ''
            return this.sender.send('/v1/events', { ...request, patience: mayStream ? 13_000 : 3000 })
          })
          await pause
        }
      } catch {
        // Each subscription meets the cause with its own request, and reports it.
        if (!signal.aborted) this.ring('')
        await sleep(1000, signal)
      }
    }
  }
}

/**
 * A browser has six connections to a node, for all tabs. So two tabs may stream, and the others ask
 * once a second. A page without TLS has no locks, and streams while it has the focus.
 * @param {(mayStream: boolean) => Promise<unknown>} use
 */
async function withConnection(use) {
  if (!globalThis.document) return use(true)
  if (!navigator.locks) return use(document.hasFocus())
  for (const name of ['aviary-stream-1', 'aviary-stream-2']) {
    if (await navigator.locks.request(name, { ifAvailable: true }, lock => lock && use(true))) return
  }
  return use(false)
}
