// The connection to the ensemble: requests, the user's rights, and the change to another node.

const roles = ['none', 'read', 'write', 'owner', 'admin']
const home = new URL('.', location.href).href.slice(0, -1)

export const state = {
  /** The last answer of /v1/cluster. */
  cluster: null,
  /** Whether `cluster` is up to date. */
  isConnected: false,
  /** The URL and the id of the node that the page uses now. */
  node: home,
  nodeID: null,
  /** The last answer of /v1/whoami. */
  user: { role: 'none' },
  /** Whether the user has signed in. Until then, the page changes nothing. */
  isSignedIn: false,
}

/** The last known URL of each member, by id. */
export const urls = new Map()

/** Sends `change` after `state` has changed, and `refused` if the page needs another token. */
export const news = new EventTarget()

/** The token is only in this variable, so it is gone when the page is closed. */
let token = null
/** With credentials, a browser would also ask for a password after each 401. */
let usesCertificate = true
/** Is aborted when the page leaves a node, or changes its token. */
let connection = new AbortController()

export const hasRole = role => roles.indexOf(state.user.role) >= roles.indexOf(role)
export const may = role => state.isSignedIn && hasRole(role)

export function sleep(ms, signal) {
  return new Promise(resolve => {
    const end = () => {
      clearTimeout(timer)
      signal?.removeEventListener('abort', end)
      resolve()
    }
    const timer = setTimeout(end, signal?.aborted ? 0 : ms)
    signal?.addEventListener('abort', end)
  })
}

async function send(target, options) {
  const { method = 'GET', query = {}, headers = {}, body, node = state.node, bearer = token } = options
  const parameters = new URLSearchParams(Object.entries(query).filter(([, value]) => value))
  const response = await fetch(`${node}/v1/${target}${parameters.size ? '?' + parameters : ''}`, {
    method,
    headers: { ...headers, ...bearer && { Authorization: `Bearer ${bearer}` } },
    body: body?.constructor === Object || Array.isArray(body) ? JSON.stringify(body) : body,
    cache: 'no-store',
    credentials: usesCertificate ? 'same-origin' : 'omit',
    signal: AbortSignal.any([connection.signal, options.signal].filter(Boolean)),
  }).catch(() => {
    const doubt = method === 'GET' || options.onlyReads ? '' : ' The change may or may not have been made.'
    throw new Error('The node does not answer.' + doubt)
  })
  if (response.ok) return response
  const problem = await response.json().catch(() => ({ detail: `The status is ${response.status}.` }))
  throw Object.assign(new Error(problem.detail), { ...problem, status: response.status })
}

/** Sends a request. Returns `json`, `tag`, `zxid` and `nodeID`. Throws the node's problem, with its members. */
export async function request(target, options = {}) {
  const response = await send(target, options)
  const json = response.status === 204 ? null : await response.json()
  const { headers } = response
  return { json, tag: headers.get('ETag'), zxid: headers.get('Aviary-Zxid'), nodeID: Number(headers.get('Aviary-Node')) }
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

/** Uses a token from now on, or none. Throws if the node refuses it. */
export async function signIn(newToken) {
  const { json: user } = await request('whoami', { bearer: newToken })
  if (user.role === 'none') throw new Error('This node needs a token.')
  token = newToken
  Object.assign(state, { user, isSignedIn: true })
  reconnect()
}

export function signOut() {
  token = null
  Object.assign(state, { user: { role: 'none' }, isSignedIn: false, cluster: null })
  reconnect()
}

function reconnect() {
  connection.abort()
  connection = new AbortController()
  news.dispatchEvent(new Event('change'))
}

/** Keeps `state` up to date for as long as the page is open. */
export async function connect() {
  for (let failures = 1; ; failures++) {
    const { signal } = connection
    let error
    try {
      await followCluster(() => failures = 0)
    } catch (thrown) {
      error = thrown
    }
    if (signal.aborted) continue
    state.isConnected = false
    if (error?.status === 401 || error?.status === 403) {
      news.dispatchEvent(new CustomEvent('refused', { detail: token && error.message }))
      await waitForHome(signal)
      continue
    }
    const nodes = [...new Set([home, ...urls.values()])]
    state.node = nodes[(nodes.indexOf(state.node) + 1) % nodes.length]
    reconnect()
    await sleep(failures > nodes.length ? 1000 : 50)
  }
}

/** Waits a minute, or until the node that has served the page answers again. It may know the token. */
async function waitForHome(signal) {
  for (let attempt = 0; attempt < 30 && !signal.aborted; attempt++) {
    await sleep(2000, signal)
    if (state.node === home) continue
    const isBack = await request('whoami', { node: home, signal: AbortSignal.timeout(2000) }).then(() => true, () => false)
    if (isBack) return void (state.node = home)
  }
}

/** Reads the stream of /v1/cluster until the node stops, hangs or is cut off from the others. */
async function followCluster(onMessage) {
  // A node sends a message every second.
  const silence = new AbortController()
  let timer
  const expectMessage = () => {
    clearTimeout(timer)
    timer = setTimeout(() => silence.abort(), 3500)
  }
  try {
    expectMessage()
    const { signal } = silence
    state.user = (await request('whoami', { signal })).json
    usesCertificate = state.user.identities.some(identity => identity.scheme === 'x509')
    const response = await send('cluster', { signal, headers: { Accept: 'text/event-stream' } })
    state.nodeID = Number(response.headers.get('Aviary-Node'))
    urls.set(state.nodeID, state.node)
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader()
    let rest = ''
    let includedAt = Date.now()
    while (Date.now() - includedAt < 10_000 || urls.size === 1) {
      const { value, done } = await reader.read()
      if (done) return
      const messages = (rest + value).split('\n\n')
      rest = messages.pop()
      const newest = messages.findLast(message => message.includes('event: cluster'))
      if (!newest) continue
      expectMessage()
      onMessage()
      take(JSON.parse(newest.slice(newest.indexOf('data: ') + 6)))
      if (state.cluster.recovery.state === 'healthy') includedAt = Date.now()
    }
  } finally {
    clearTimeout(timer)
    silence.abort()
  }
}

const isLoopback = url => /^(127\.[\d.]+|localhost|\[::1\])$/.test(new URL(url).hostname)

/**
 * Whether the token may go to a member's URL. A loopback URL in a page from another machine would
 * reach the viewer's own machine. And a page with TLS must not continue without it.
 */
const isSafe = url => (!isLoopback(url) || isLoopback(home)) && (url.startsWith('https:') || home.startsWith('http:'))

function take(cluster) {
  // Another machine may get the address of a removed member.
  for (const id of urls.keys()) {
    if (!cluster.members.some(member => member.id === id)) urls.delete(id)
  }
  for (const { id, addresses } of cluster.members) {
    if (addresses.url && isSafe(addresses.url) && urls.get(id) !== home) urls.set(id, addresses.url)
  }
  Object.assign(state, { cluster, isConnected: true })
  news.dispatchEvent(new Event('change'))
}
