import { pauseAfter } from './retries.js'
import { following, sleep, stopwatch } from './time.js'

/** The bytes of all paths in one URL. Proxies accept a request line of about 8,000. */
const longestQuery = 6000

/**
 * One stream that wakes all subscriptions of a client. Each then reads what it needs from its own
 * position. So a slow or refused one holds up no other, and a ring too many does no harm.
 */
export class Bell {
  /** @param {import('./sender.js').Sender} sender */
  constructor(sender) {
    /** @private */
    this.sender = sender
    /** @private @type {Set<{ path: string, isNew: boolean, ring: (zxid: string) => void }>} */
    this.listeners = new Set()
    /** @private */
    this.stream = new AbortController()
    /** @private Is aborted when the listeners change. */
    this.selection = new AbortController()
    /** @private @type {Bell | undefined} Has the paths that do not fit into this stream's URL. */
    this.overflow = undefined
    /** @private The time since the last complete stream from a node with a leader was requested. */
    this.age = () => Infinity
  }

  /**
   * All changes of a path that are older than this stopwatch have been rung.
   * @param {string} path
   * @returns {() => number}
   */
  ageFor(path) { return !this.overflow || this.paths().includes(path) ? this.age : this.overflow.ageFor(path) }

  /**
   * Yields at once, and whenever the subtree may have changed: the zxid of the change, or ''.
   * @param {string} path
   * @param {AbortSignal} [signal]
   * @returns {AsyncGenerator<string>}
   */
  async * changes(path, signal) {
    yield ''
    yield * this.withRoomFor(path).rings(path, signal)
  }

  /** @private @param {string} path @returns {Bell} */
  withRoomFor(path) {
    const paths = [...new Set([...this.paths(), path])]
    if (paths.length === 1 || `${new URLSearchParams(paths.map(each => ['path', each]))}`.length <= longestQuery) return this
    this.overflow = this.overflow ?? new Bell(this.sender)
    return this.overflow.withRoomFor(path)
  }

  /** @private @param {string} path @param {AbortSignal} [signal] @returns {AsyncGenerator<string>} */
  async * rings(path, signal) {
    /** @type {string | null} */
    let due = null
    let wake = () => {}
    const listener = { path, isNew: true, ring: (/** @type {string} */ zxid) => { due = zxid; wake() } }
    const end = following(signal)
    end.signal.throwIfAborted()
    end.signal.addEventListener('abort', () => {
      this.listeners.delete(listener)
      if (this.listeners.size) this.selection.abort()
      else this.stream.abort()
      wake()
    })
    this.listeners.add(listener)
    if (this.listeners.size > 1) this.selection.abort()
    else this.restart()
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
    this.overflow?.restart()
    this.stream.abort()
    this.stream = new AbortController()
    if (this.listeners.size) this.listen(this.stream.signal)
  }

  /** @private @param {string} zxid @param {string} [changed] Without it, all are woken. */
  ring(zxid, changed) {
    for (const { path, ring } of this.listeners) {
      if (!changed || path === '/' || `${changed}/`.startsWith(path + '/')) ring(zxid)
    }
  }

  /** @private */
  paths() { return [...new Set([...this.listeners].map(each => each.path))] }

  /** @private @param {AbortSignal} signal */
  async listen(signal) {
    // Subscriptions often begin together.
    await sleep(10, signal)
    for (let failures = 0; !signal.aborted;) {
      try {
        let cursor = (await this.sender.send('/v1/events', { query: { path: this.paths() }, signal, spreads: true, timeout: 0, patience: 2000 })).json.next
        signal.throwIfAborted()
        // Each minute all are woken, so that the history never drops the cursor of a quiet one.
        for (const listener of this.listeners) listener.isNew = true
        for (const age = stopwatch(); age() < 60_000; failures = 0) cursor = await this.follow(cursor, signal)
      } catch {
        // Each subscription meets the cause with its own request, and reports it.
        if (!signal.aborted) this.ring('')
        await sleep(pauseAfter(3 + failures++), signal)
      }
    }
  }

  /**
   * Rings for the changes after a cursor, until the answer ends or the listeners change.
   * @private
   * @param {string} since
   * @param {AbortSignal} signal
   * @returns The next cursor.
   */
  async follow(since, signal) {
    signal.throwIfAborted()
    const wasInterrupted = this.selection.signal.aborted
    this.selection = new AbortController()
    const [end, age] = [following(signal, this.selection.signal), stopwatch()]
    const query = { path: this.paths(), scope: 'subtree', since, wait: '' }
    for (const listener of this.listeners) {
      if (listener.isNew) listener.ring(since.slice(0, 16))
      listener.isNew = false
    }
    const onLine = (/** @type {any} */ line) => {
      query.since = line.cursor ?? line.next ?? query.since
      if (line.path) this.ring(line.zxid, line.path)
    }
    // A node without a leader learns of no changes. The subscriptions then ask the others, or notice the outage.
    const onHeaders = (/** @type {Pick<Headers, 'get' | 'has'>} */ headers) => headers.get('Aviary-Role') === 'looking' && this.ring('')
    const request = { query, signal, onLine, onHeaders, spreads: true, timeout: 0, patience: 3000, headers: { Accept: 'application/x-ndjson' } }
    const noteEnd = (/** @type {import('./exchange.js').Answer} */ answer) => {
      if (answer.headers.get('Aviary-Role') !== 'looking') this.age = age
      return answer
    }
    try {
      // If each new listener aborted this request too, a busy program would never hear a ring.
      if (wasInterrupted) await this.sender.send('/v1/events', request).then(noteEnd)
      await withConnection(mayStream => {
        query.wait = mayStream ? '10s' : ''
        return this.sender.send('/v1/events', { ...request, subscribes: true, signal: end.signal, patience: mayStream ? 13_000 : 3000 }).then(noteEnd)
      }).catch(error => { if (!end.signal.aborted) throw error })
      // In a hidden tab, Chrome delays a timer that another timer has set. So this one starts after the answer.
      await sleep(Math.max(0, 1000 - age()), end.signal)
      return query.since
    } finally {
      end.abort()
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
