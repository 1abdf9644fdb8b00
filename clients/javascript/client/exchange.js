// One request to one node.

import { AviaryError } from './error.js'
import { stringify } from './json.js'
import { following, followingCheaply } from './time.js'
import { transport } from './transport.js'

/** @typedef {import('./transport.js').Fields} Fields */

/**
 * @typedef {object} Request
 * @property {string} [method]
 * @property {Record<string, unknown>} [query] Null, false and '' are left out. An array repeats a name.
 * @property {Record<string, string | null | undefined>} [headers]
 * @property {unknown} [body] Text, bytes and blobs are sent as they are, and anything else as JSON.
 * @property {AbortSignal} [signal]
 * @property {boolean} [once] Gives a write an idempotency key, so that it can be repeated.
 * @property {boolean} [repeatable] Whether a second copy does no harm. By default, only for GET.
 * @property {number} [timeout] Replaces the client's. With 0, each address is asked once.
 * @property {number} [patience] For how many milliseconds one node may be silent. With it, an attempt may outlast the timeout.
 * @property {(line: any) => void} [onLine] Gets each line of NDJSON as it arrives.
 * @property {RequestCredentials} [credentials]
 */
/**
 * @typedef {object} Internals What only the client itself adds to a request.
 * @property {boolean} [subscribes] Whether it may poll slowly if a node has no room for its wait.
 * @property {number} [firstWait] For how many milliseconds a node may hold the first attempt. Later attempts do not wait.
 * @property {string[]} [nodes] Replaces the client's.
 * @property {boolean} [spreads] Asks the nodes in the client's random order.
 * @property {Shortcut} [shortcut]
 * @property {import('./retries.js').Key} [key] The idempotency key that it sends, cancels or asks about.
 * @property {boolean} [mayUseSlot] With `once`: its headers name no other credentials, so it may use a key again.
 * @property {boolean} [isCleanup] Skips the queue, and is sent also after `close()`.
 * @property {() => void} [onAttempt] Is called before each copy is sent.
 * @property {() => void} [onRefusedToken] Is called before the wait for a new token.
 * @property {(headers: Fields) => void} [onHeaders]
 * @property {(status: number, headers: Fields) => void} [onHead] Is called for each answer of a node.
 * @property {boolean} [wantsBytes] A success has `bytes`, and no `text`.
 * @property {(error: AviaryError) => unknown} [onOutage] Is awaited after each round without an answer.
 */
/**
 * @typedef {{ status: number, headers: Fields, text: string, bytes: Uint8Array | null, json: any, tag: string, zxid: string, node: string }} Answer
 */
/**
 * @typedef {object} Shortcut Lets a linearizable read do without the leader, at the node that has answered the last one.
 * @property {string} node
 * @property {string} zxid
 * @property {number} writes How many of the client's writes that state certainly includes.
 */

export const patchType = 'application/merge-patch+json'

/**
 * A path as a part of a URL. A URL would resolve `..`, and so name another znode.
 * @param {string} path
 */
export function escapePath(path) {
  const [first, ...names] = path.split('/')
  if (path !== '/' && (first || !path || names.some(name => /^\.{0,2}$/.test(name)))) {
    throw new AviaryError('bad-path', `A path begins with a slash, and no name in it is empty, . or ..: ${JSON.stringify(path)}`)
  }
  return '/' + names.map(encodeURIComponent).join('/')
}

/**
 * Whether a body is sent as it is.
 * @param {unknown} body
 */
export const isRaw = body => body == null || typeof body === 'string' || ArrayBuffer.isView(body) || body instanceof ArrayBuffer || body instanceof Blob

/** @param {unknown} value */
export function requireValue(value) {
  if (value == null) throw new TypeError("The value is missing. An empty one is ''.")
  return value
}

/** @typedef {{ scheme: string, id: string, perms: ('read' | 'write' | 'create' | 'delete' | 'admin')[] }[]} ACL */

/**
 * The body and the headers of a write to `/v1/znodes`.
 * @param {unknown} value
 * @param {ACL} [acl]
 * @returns {{ body: unknown, headers: Record<string, string> }}
 */
export function enveloped(value, acl) {
  if (!acl) return { body: value, headers: {} }
  const data = value instanceof Uint8Array ? { base64: btoa(Array.from(value, byte => String.fromCharCode(byte)).join('')) } : { text: value }
  return { body: { ...data, acl }, headers: { 'Content-Type': 'application/vnd.aviary.znode+json' } }
}

const decoder = new TextDecoder()

/** @param {Uint8Array[]} pieces */
function joined(pieces) {
  const bytes = new Uint8Array(pieces.reduce((sum, piece) => sum + piece.length, 0))
  pieces.reduce((offset, piece) => {
    bytes.set(piece, offset)
    return offset + piece.length
  }, 0)
  return bytes
}

/** @param {string} target @param {Request} request */
function messageOf(target, { query = {}, headers = {}, body }) {
  const parameters = new URLSearchParams()
  for (const name in query) {
    const values = query[name]
    for (const value of Array.isArray(values) ? values : [values]) if (value || value === 0) parameters.append(name, `${value}`)
  }
  /** @type {Record<string, string>} */
  const fields = {}
  for (const name in headers) {
    if (headers[name] == null) continue
    fields[name] = `${headers[name]}`.trim()
    if (/[^\t -~\x80-\xff]/.test(fields[name])) throw new TypeError(`The header ${name} must be one line of Latin-1.`)
  }
  const text = parameters.toString()
  return { target: text ? `${target}?${text}` : target, headers: fields, body: isRaw(body) ? body : stringify(body) }
}

/** @param {string} node @param {string} target @param {Request & Internals} request @returns {Promise<Answer>} */
export async function exchange(node, target, request) {
  const { method = 'GET', credentials, onLine } = request
  const message = messageOf(target, request)
  const end = followingCheaply(request.signal)
  const giveUp = () => end.abort(new Error('no answer in time'))
  let timer = setTimeout(giveUp, request.patience)
  /** @type {{ status: number, headers: Fields } | undefined} */
  let head
  /** @type {Uint8Array[]} */
  const pieces = []
  let lineDecoder = /** @type {TextDecoder | null} */ (null)
  let rest = ''
  try {
    await transport.send({ method: method.toUpperCase(), node, credentials, signal: end.signal, ...message }, {
      onHead(status, headers) {
        head = { status, headers }
        if (status !== 421) request.key?.noteAnswer(headers)
        const isOfNode = headers.has('Aviary-Node')
        if (isOfNode) request.onHead?.(status, headers)
        request.onHeaders?.(headers)
        if (onLine && status < 300) lineDecoder = new TextDecoder()
        return isOfNode
      },
      onPiece(piece) {
        clearTimeout(timer)
        timer = setTimeout(giveUp, request.patience)
        if (!lineDecoder) return void pieces.push(piece)
        const lines = (rest + lineDecoder.decode(piece, { stream: true })).split('\n')
        rest = lines.pop() ?? ''
        for (const line of lines) if (line) onLine?.(JSON.parse(line))
      },
    })
  } catch (error) {
    request.signal?.throwIfAborted()
    if (!head && !end.signal.aborted && await refusesOrigin(node, probeFor(target, method), end.signal)) {
      throw new AviaryError('origin', `${node} does not let pages of ${location.origin} use it. Add this origin to http.cors.origins.`)
    }
    throw connectionError(node, end.signal.aborted ? end.signal.reason : error)
  } finally {
    clearTimeout(timer)
    end.abort()
  }
  const { status, headers } = /** @type {NonNullable<typeof head>} */ (head)
  if (request.wantsBytes && status === 200) return answerOf(node, status, headers, '', joined(pieces))
  return answerOf(node, status, headers, rest || decoder.decode(pieces.length === 1 ? pieces[0] : joined(pieces)), null)
}

/** @param {string} node @param {number} status @param {Fields} headers @param {string} text @param {Uint8Array | null} bytes @returns {Answer} */
function answerOf(node, status, headers, text, bytes) {
  if (!headers.has('Aviary-Node')) {
    // A proxy does not know what the node has done.
    if (status === 0) throw new AviaryError('unavailable', 'Only another node has this part of the history, or a proxy redirects.', { status: 307, outcome: 'unknown' })
    if (status >= 500) throw new AviaryError('unavailable', `a proxy has answered ${status}`, { outcome: 'unknown' })
    throw new AviaryError('not-aviary', `${node} has answered ${status}. Is it an Aviary node?`, { status, outcome: 'unknown' })
  }
  if (status === 307) throw new AviaryError('unavailable', 'Only another node has this part of the history.', { status, retryable: true })
  if (status === 421 && headers.has('Aviary-Ensemble')) throw new AviaryError('other-ensemble', 'it belongs to another ensemble', { retryable: true })
  const json = jsonOf(text, headers.get('Content-Type') ?? '')
  if (status >= 300 && status !== 304) throw new AviaryError(json?.code ?? 'not-aviary', json?.detail ?? `The status is ${status}.`, { ...json, status })
  return { status, headers, text, bytes, json, tag: headers.get('ETag') ?? '', zxid: headers.get('Aviary-Zxid') ?? '', node }
}

/** @param {string} text @param {string} type */
function jsonOf(text, type) {
  try {
    return text && /[/+]json/.test(type) ? JSON.parse(text) : null
  } catch (error) {
    // The reader then asks for the whole document.
    if (type.startsWith(patchType)) return null
    throw error
  }
}

/**
 * Only Node says why a request has failed.
 * @param {string} node
 * @param {any} error
 */
function connectionError(node, error) {
  const { code = '', message } = error.cause ?? error
  if (/CERT|VERIFY|SELF_SIGNED/.test(code)) {
    return new AviaryError('certificate', `${node}: ${message}. Name the nodes' authority in NODE_EXTRA_CA_CERTS.`)
  }
  const isUnsent = /ECONNREFUSED|ENOTFOUND|EAI_AGAIN/.test(code) || error.syscall === 'connect'
  return new AviaryError('unavailable', message || code, { retryable: true, outcome: isUnsent ? 'not-applied' : 'unknown' })
}

/**
 * A cheap request that a node refuses to the same origins. Some reads are open to all while a subtree is public.
 * @param {string} target
 */
const probeFor = (target, method = 'GET') => method === 'GET' && /^\/v1\/(znodes|children|documents|events)/.test(target) ? '/v1/events' : '/livez'

/**
 * In a browser, a refused origin looks like a dead node. But every origin may read /client.js.
 * @param {string} node
 * @param {string} probe
 * @param {AbortSignal} signal
 */
async function refusesOrigin(node, probe, signal) {
  if (!globalThis.location || new URL(node).origin === location.origin) return false
  const reads = (/** @type {string} */ target) =>
    fetch(node + target, { method: 'HEAD', cache: 'no-store', signal: following(signal).signal }).then(() => true, () => false)
  // A balancer's error page cannot be read either, and its nodes take turns. So the order varies.
  for (const isPublic of [true, false, false, true, true, false, true]) {
    if (await reads(isPublic ? '/client.js' : probe) !== isPublic) return false
  }
  return true
}
