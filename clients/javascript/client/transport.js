// Moves the bytes of one request. Browsers use `fetch`, and Node its own, faster modules.

import { isNode, load } from './platform.js'
import { following, onAbort } from './time.js'

/**
 * @typedef {object} Message
 * @property {string} method
 * @property {string} node
 * @property {string} target With its query.
 * @property {Record<string, string>} headers
 * @property {any} body Text, bytes, a blob, or nothing.
 * @property {RequestCredentials} [credentials]
 * @property {AbortSignal} signal Ends the transfer. It is aborted in the end.
 */
/** @typedef {Pick<Headers, 'get' | 'has'> & Iterable<[string, string]>} Fields */
/**
 * @typedef {object} Receiver
 * @property {(status: number, headers: Fields) => boolean} onHead Says whether the body is wanted. A browser gives a redirect the status 0.
 * @property {(piece: Uint8Array) => void} onPiece
 */

/** @param {Message} message @param {Receiver} receiver @returns {Promise<void>} */
export async function sendByFetch({ method, node, target, headers, body, credentials, signal }, { onHead, onPiece }) {
  const fields = new Headers()
  for (const [name, value] of Object.entries(headers)) fields.set(name, value)
  // `fetch` would follow a redirect without the token. The sender asks the next node instead.
  const response = await fetch(node + target, { method, headers: fields, body, credentials, signal: following(signal).signal, cache: 'no-store', redirect: 'manual' })
  const reader = onHead(response.status, /** @type {any} */ (response.headers)) && response.body?.getReader()
  for (let piece; reader && !(piece = await reader.read()).done;) onPiece(piece.value)
}

/** The headers of a response of Node. */
class NodeFields {
  /** @param {Record<string, string>} fields Their names have small letters. */
  constructor(fields) { this.fields = fields }

  /** @param {string} name */
  get(name) { return this.fields[name.toLowerCase()] ?? null }

  /** @param {string} name */
  has(name) { return this.get(name) !== null }

  [Symbol.iterator]() { return Object.entries(this.fields)[Symbol.iterator]() }
}

/** A node that refuses a larger body closes the connection, and its answer can get lost with it. So the node is asked first. */
const maxUnannouncedBytes = 1_000_000
/** Not every proxy answers that question. */
const continueWait = 1000

/** @type {Map<string, { request: Function, options: object, path: string, agent: object, renewalAgent: object }>} */
const routes = new Map()

/** @param {string} node */
async function makeRoute(node) {
  const { protocol, hostname, port, pathname } = new URL(node)
  const { Agent, request } = await load(protocol === 'https:' ? 'node:https' : 'node:http')
  // These limit the idle time. Renewals have their own connections, which no waiting read can take.
  const [agent, renewalAgent] = [5000, 50_000].map(timeout => new Agent({ keepAlive: true, timeout }))
  const options = { host: hostname.replace(/^\[|\]$/g, ''), port }
  const route = routes.get(node) ?? { request, options, path: pathname.replace(/\/$/, ''), agent, renewalAgent }
  routes.set(node, route)
  return route
}

/** @param {Message} message @param {Receiver} receiver @returns {Promise<void>} */
async function sendByNode({ method, node, target, headers, body, signal }, { onHead, onPiece }) {
  const route = routes.get(node) ?? await makeRoute(node)
  const bytes = body == null ? null : typeof body === 'string' ? body : ArrayBuffer.isView(body) ? new Uint8Array(body.buffer, body.byteOffset, body.byteLength)
    : new Uint8Array(body instanceof ArrayBuffer ? body : await body.arrayBuffer())
  const length = bytes == null ? 0 : /** @type {any} */ (globalThis).Buffer.byteLength(bytes)
  // A node compresses a document once for all its readers, and anything else for each.
  const zlib = method === 'GET' && target.startsWith('/v1/documents') && await load('node:zlib')
  const own = { ...zlib && { 'Accept-Encoding': 'gzip' }, ...body?.type && { 'Content-Type': body.type }, ...headers }
  if (length || method !== 'GET' && method !== 'HEAD') own['Content-Length'] = `${length}`
  if (length > maxUnannouncedBytes) own.Expect = '100-continue'
  signal.throwIfAborted()
  return new Promise((resolve, reject) => {
    const agent = method === 'POST' && target.startsWith('/v1/sessions') ? route.renewalAgent : route.agent
    const path = route.path + target.replace(/[^!-~]+/g, encodeURI)
    const request = route.request({ ...route.options, agent, method, path, headers: own })
    const forget = onAbort(signal, () => {
      request.destroy()
      reject(signal.reason)
    })
    request.on('error', reject).on('response', (/** @type {any} */ response) => {
      response.on('error', reject)
      const isZipped = zlib && response.headers['content-encoding'] === 'gzip'
      const pieces = isZipped ? response.pipe(zlib.createGunzip()).on('error', reject) : response
      try {
        if (!onHead(response.statusCode, new NodeFields(response.headers))) return resolve()
      } catch (error) {
        return reject(error)
      }
      pieces.on('data', (/** @type {Uint8Array} */ piece) => {
        try { onPiece(piece) } catch (error) { reject(error) }
      }).on('end', () => {
        // Only a finished request leaves a connection that the next one can use.
        if (request.writableEnded) forget()
        resolve()
      })
    })
    if (!own.Expect) return void request.end(bytes ?? undefined)
    const send = () => { if (!request.writableEnded && !request.res && !signal.aborted) request.end(bytes) }
    const timer = setTimeout(send, continueWait)
    onAbort(signal, () => clearTimeout(timer))
    request.on('continue', send)
  })
}

/** The tests of the sender's decisions choose `fetch`, which they can replace. */
export const transport = { send: isNode ? sendByNode : sendByFetch }
