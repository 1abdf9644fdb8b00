// The connection to the ensemble: the user's rights, and the choice of a node that may get the token.

import { Aviary, sleep } from '../client.js'
import { isWithin } from './paths.js'

export { sleep }

const roles = ['none', 'read', 'write', 'owner', 'admin']
const home = new URL('.', location.href).href.slice(0, -1)

/** @type {Record<string, any>} */
export const state = {
  /** The last answer of /v1/cluster. */
  cluster: null,
  /** Whether `cluster` is up to date. */
  isConnected: false,
  /** Whether the node answers, but has had no leader since its start, and so cannot check the token. */
  isUnchecked: false,
  /** The URL and the id of the node that the page uses now. */
  node: home,
  nodeID: null,
  /** The last answer of /v1/whoami. */
  user: { role: 'none' },
  /** Whether the user has entered credentials. Only `user` says what the page may do. */
  isSignedIn: false,
  /** Whether the page comes through `aviary proxy`, which lends it a login. */
  isProxied: false,
}

/** The last known URL of each member, by id. */
export const urls = new Map()

/** Sends `change` after `state` has changed, `refused` if the page needs another token, and `acl` after it has saved an ACL. */
export const news = new EventTarget()

/** The token is only in this client, unless the user asks to keep it for the tab. */
const { sender, bell } = new Aviary({ nodes: home, timeout: 5000, credentials: 'same-origin' })
/** The user's `user:password` for ACLs, or null. */
let password = null
// The shared stream needs the password too, or it would leave out the changes of protected znodes.
const sendPlain = sender.send.bind(sender)
sender.send = (target, options) => sendPlain(target, withPassword(options, password))
/** The key in `sessionStorage`. A proxy can serve several ensembles at one origin. */
const keptSignIn = 'sign-in ' + home
/** The user's choice. It outlasts a refusal, which can arrive just before a replaced token. */
let keepsSignIn = false
/** When each node has refused the token. Asking it again and again would count as guessing. */
const refusals = new Map()
/** The nodes that could not check the token in the last round. */
const uncheckedNodes = new Set()
/** Is aborted when the token changes. */
let connection = new AbortController()

/**
 * The tops of the subtrees that the user may read.
 * @returns {string[]}
 */
export function subtrees() {
  const paths = [...new Set(state.user.subtrees?.map(each => each.path))]
  return paths.length ? paths.filter(path => !paths.some(top => top !== path && isWithin(path, top))) : ['/']
}

/** Whether the user has a role at this path, or else anywhere. */
export function hasRole(role, path = '') {
  const grants = path && state.user.subtrees?.length ? state.user.subtrees.filter(each => isWithin(path, each.path)) : [state.user]
  return grants.some(grant => roles.indexOf(grant.role) >= roles.indexOf(role))
}
/** The history has the names of writers, so the right of all clients to read is not enough. */
export const maySeeHistory = (/** @type {string} */ path) => hasRole(state.user.name ? 'read' : 'owner', path)
export const ownToken = () => sender.token ?? ''
export const hasToken = () => Boolean(sender.token)
/** @returns {string | null} */
export const ownPassword = () => password

function withPassword(options, pair) {
  // A browser sends each character of a header as one byte.
  const value = pair && 'digest ' + String.fromCharCode(...new TextEncoder().encode(pair))
  return { ...options, headers: { 'Aviary-Auth': value, ...options?.headers } }
}

/** Why the page's node may lack changes; null if it has them all. */
export function outdatedCause() {
  if (!state.isConnected) return state.isUnchecked ? 'There is no leader.' : 'No node answers.'
  if (state.cluster.recovery.state === 'held') return `Node ${state.nodeID} is held.`
  if (!state.cluster.healthy) return 'There is no leader.'
  const isBehind = state.cluster.members.some((/** @type {{ id: number, behind: boolean }} */ member) => member.id === state.nodeID && member.behind)
  return state.cluster.recovery.state === 'healthy' && !isBehind ? null : `Node ${state.nodeID} is catching up.`
}

/** The message of the writes that are under way, and a node's warning about it. */
let message = null

/** Gives the writes of `work` a message for the history. */
export async function withMessage(text, work) {
  const own = message = { text, warning: null }
  try {
    return { result: await work(), warning: own.warning }
  } finally {
    if (message === own) message = null
  }
}

/**
 * Sends a request to the page's node, or to `node`. `onlyReads` marks a request that changes nothing.
 * @param {string} target
 * @param {any} options
 * @returns {Promise<any>}
 */
export function request(target, { node, bearer = sender.token, pair = password, onlyReads, ...options } = {}) {
  const isWrite = (options.method ?? 'GET') !== 'GET' && !onlyReads
  const once = isWrite && /^(znodes|documents|transactions|copies)/.test(target)
  // A slow link gets ten seconds more than the node, so that the node's own verdict arrives.
  if (once) options.headers = { 'Request-Timeout': '5s', ...options.headers }
  // Its writes have conditions, so a node would take them for those of a program.
  if (once) options.headers = { 'Aviary-Purpose': 'edit', ...options.headers }
  const sent = isWrite && message?.text ? message : null
  if (sent) options.headers = { 'Aviary-Message': encodeURIComponent(sent.text), ...options.headers }
  const noteWarning = answer => {
    if (sent) sent.warning = answer.headers.get('Aviary-Warning')
    return answer
  }
  const manner = isWrite ? { once, patience: 15_000 } : { repeatable: true, timeout: 0, patience: 5000 }
  const via = node ? new Aviary({ nodes: node, token: bearer, credentials: sender.credentials }).sender : sender
  const send = consistency => via.send('/v1/' + target, { ...manner, ...withPassword(options, pair), query: { ...consistency, ...options.query } })
  const isDryRun = options.method && !['GET', 'HEAD'].includes(options.method) && target !== 'reads'
  const answer = isWrite || isDryRun || options.query?.at || !readsTree.test(target) ? send() : readTree(target, send)
  return answer.then(noteWarning, error => { throw Object.assign(error, { isWrite }) })
}

const readsTree = /^(znodes|children|documents|acl|quotas|reads|search|sizes|targets|locks|tree|history|sessions)\b/

/** Reads the current state. Only under the notice of old data does the page take the node's own state. */
async function readTree(target, send) {
  if (outdatedCause()) return send({ consistency: 'local' })
  try {
    return await send({})
  } catch (error) {
    if (error.status < 500 || !outdatedCause()) throw error
    return send({ consistency: 'local' })
  }
}

/**
 * Reads several znodes. Each result has its `path` and its own `status`.
 * @param {string[]} paths
 * @param {object} options
 * @returns {Promise<any[]>}
 */
export async function readZnodes(paths, options) {
  if (!paths.length) return []
  const operations = paths.map(path => ({ op: 'get', path }))
  return (await request('reads', { method: 'POST', onlyReads: true, body: { operations }, ...options })).json.results
}

/** Runs `work` again and again, with a pause, until the signal is aborted. */
export async function repeat(signal, pause, work, onError) {
  while (!signal.aborted) {
    try {
      await work()
      await sleep(pause, signal)
    } catch (error) {
      if (!signal.aborted) onError(error)
      await sleep(1000, signal)
    }
  }
}

/** Runs `work` now and after changes in a subtree, at most five times a second. */
export const follow = (path, signal, work, onError) => repeat(signal, 1000, async () => {
  // The stream is shared, and a path without rights would end it.
  if (!hasRole('read', path)) return work().then(() => sleep(60_000, signal))
  for await (const zxid of bell.changes(path, signal)) {
    await work(zxid)
    await sleep(200, signal)
  }
}, onError)

/** Uses a token and a `user:password` from now on; each may be null. Throws if the node refuses them. */
export async function signIn(token, pair, isKept) {
  const node = !state.isConnected && [...refusals.keys()].at(-1) || state.node
  // The node may first have to fetch the key of a JWT.
  const { json: user } = await request('whoami', { node, bearer: token, pair, timeout: token?.includes('.') ? 8000 : 0 })
  if (user.claims && user.role === 'none') throw new Error(`You are ${user.name}, but no rule gives you rights. Your claims are: ${JSON.stringify(user.claims, null, 1)}`)
  if (user.role === 'none') throw new Error('This node needs a token.')
  reconnect(token, pair, { user, node, isSignedIn: true }, isKept)
}

/** Continues the sign-in with the token that has replaced the user's. */
export const switchToken = token => reconnect(token, password, {}, keepsSignIn)

function resumeSignIn() {
  const kept = JSON.parse(sessionStorage.getItem(keptSignIn))
  keepsSignIn = Boolean(kept)
  if (kept) [sender.token, password, state.isSignedIn] = [kept.token, kept.pair, true]
}

export const signOut = () => reconnect(null, null, { user: { role: 'none' }, node: state.node, isSignedIn: false, cluster: null })

function reconnect(token, pair, changes, isKept = false) {
  sender.token = token
  password = pair
  keepsSignIn = isKept
  if (isKept) sessionStorage.setItem(keptSignIn, JSON.stringify({ token, pair }))
  else sessionStorage.removeItem(keptSignIn)
  refusals.clear()
  connection.abort()
  connection = new AbortController()
  change(changes)
}

function change(changes) {
  Object.assign(state, changes)
  if (sender.nodes[0] !== state.node) {
    sender.moveTo(state.node)
    bell.restart()
  }
  news.dispatchEvent(new Event('change'))
}

/** Keeps `state` up to date. It holds no connection, because all tabs share a few. */
export async function connect() {
  resumeSignIn()
  for (let includedAt = Date.now(); ;) {
    const { signal } = connection
    uncheckedNodes.clear()
    const isIncluded = view => view?.cluster.recovery.state === 'healthy'
    let view = await look(state.node, signal, true)
    if (isIncluded(view)) includedAt = Date.now()
    if (!view && !refusals.has(state.node) || Date.now() - includedAt > 10_000) {
      includedAt = Date.now()
      for (const node of new Set([home, ...urls.values()])) {
        const other = node !== state.node && !isIncluded(view) && await look(node, signal, !view)
        if (other && (!view || isIncluded(other))) view = other
      }
    }
    if (signal.aborted) continue
    if (view) noteURLs(view)
    change({ ...view, isConnected: Boolean(view), isUnchecked: !view && uncheckedNodes.size > 0 })
    await sleep(1000, signal)
  }
}

/** Why `aviary proxy` has no usable login; null if the page does not come through it. */
const proxysReason = error => error.message.includes('The proxy') ? error.message : null

/** What a node says about the user and the ensemble; null if it does not answer, or refuses. */
async function look(node, signal, mayAsk) {
  if (Date.now() - refusals.get(node) < 60_000) return null
  try {
    const options = { node, signal, patience: 3000 }
    const { json: user } = await request('whoami', options)
    // With credentials, a browser would also ask for a password after each 401.
    if (node === home && !user.identities.some(identity => identity.scheme === 'x509')) sender.credentials = 'omit'
    const { json: cluster, headers } = await request('cluster', options)
    refusals.delete(node)
    return { node, user, cluster, nodeID: Number(headers.get('Aviary-Node')), isProxied: Boolean(headers.get('Via')?.includes('aviary-proxy')) }
  } catch (error) {
    if (error.problem?.summary === 'There is no leader.') uncheckedNodes.add(node)
    if (error.status !== 401 && error.status !== 403) return null
    refusals.set(node, Date.now())
    if (node === home) sessionStorage.removeItem(keptSignIn)
    if (mayAsk) news.dispatchEvent(new CustomEvent('refused', { detail: sender.token ? `The node at ${node} does not accept your token. ${error.message}` : proxysReason(error) }))
    return null
  }
}

const isLoopback = url => /^(127\.[\d.]+|localhost|\[::1\])$/.test(new URL(url).hostname)

/**
 * Whether the token may go to a member's URL. A loopback URL in a page from another machine would
 * reach the viewer's own machine. And a page with TLS must not continue without it.
 */
const isSafe = url => (!isLoopback(url) || isLoopback(home)) && (url.startsWith('https:') || home.startsWith('http:'))

/**
 * Where this page reaches a member. A browser that has come by a web name may not trust the ensemble's CA,
 * so it takes the member's web name, if possible one that leads to no other member.
 */
function urlOf(member, members) {
  const webURLsOf = each => each.addresses.web ?? []
  const all = members.flatMap(webURLsOf)
  if (!all.some(url => new URL(url).hostname === location.hostname)) return member.addresses.url
  const own = webURLsOf(member)
  return own.find(url => all.indexOf(url) === all.lastIndexOf(url)) ?? own[0] ?? member.addresses.url
}

function noteURLs({ cluster, node, nodeID }) {
  urls.set(nodeID, node)
  // Another machine may get the address of a removed member.
  for (const id of urls.keys()) {
    if (!cluster.members.some(member => member.id === id)) urls.delete(id)
  }
  for (const member of cluster.members) {
    const url = urlOf(member, cluster.members)
    if (url && isSafe(url) && urls.get(member.id) !== home) urls.set(member.id, url)
  }
}
