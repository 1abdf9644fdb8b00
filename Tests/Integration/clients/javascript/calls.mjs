// The installed client with one node. The process ends only if the clients leave nothing behind.

import assert from 'node:assert/strict'
import { getEventListeners } from 'node:events'
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { Aviary, sleep } from 'aviary-client'
import { sendByFetch, transport } from './node_modules/aviary-client/client/transport.js'

const { equal, deepEqual, rejects } = assert
const ever = 1e9
const [realFetch, realSend] = [fetch, transport.send]

async function until(condition) {
  while (!await condition()) await sleep(20)
}

/** Each test gets a client, a path, the codes that `onTrouble` has heard, and its context. */
const scenario = (name, body) => test(name, { timeout: 60_000 }, t => {
  const troubles = []
  const a = new Aviary({ onTrouble: error => troubles.push(error.code) })
  t.after(() => { globalThis.fetch = realFetch; transport.send = realSend; return a.close() })
  return body(a, '/' + name.replace(/\W/g, '-'), troubles, t)
})

/** Answers in place of the node, unless the function gives no response. */
function intercept(answer) {
  transport.send = sendByFetch
  globalThis.fetch = async (url, request) => await answer(url, request) ?? realFetch(url, request)
}
const page = () => new Response('Back soon', { status: 404 })

scenario('writing back changes no number', async (a, path) => {
  const texts = { id: '1234567890123456789', version: '1.10', hash: '12e345', list: '[1.0,18446744073709551615]' }
  for (const [name, text] of Object.entries(texts)) await a.set(`${path}/${name}`, text)
  await a.updateDocument(path, old => a.getDocument(path).then(() => ({ ...old, more: 1 })))
  deepEqual((await a.getDocument(path, { values: 'text' })).value, { ...texts, more: '1' })
})

scenario('a copy of a configuration keeps its numbers', async (a, path) => {
  const texts = { id: '1234567890123456789', version: '1.10' }
  await a.putDocument(path, texts)
  await a.putDocument(path, JSON.parse(JSON.stringify(await a.config(path).loaded())))
  deepEqual((await a.getDocument(path)).value, texts)
  await rejects(a.config(`${path}/none`).loaded(1), { code: 'unavailable' })
})

scenario('mistaken options get a meaning or an error', async (a, path) => {
  for (const options of ['127.0.0.1:9', { endpoints: '127.0.0.1:9' }]) deepEqual(new Aviary(options).sender.nodes, ['http://127.0.0.1:9'])
  for (const nodes of ['http://ann:secret@127.0.0.1:9', 'ann:secret@127.0.0.1']) {
    assert.throws(() => new Aviary({ nodes }), error => error instanceof TypeError && !error.message.includes('secret'))
  }
  await a.putDocument(path, { b: 1 })
  await rejects(a.get(path, { locl: true }), /no option locl/)
  await rejects(a.register(`${path}/c`, '', { acls: [] }), /no option acls/)
  await rejects(a.set(`${path}/b`, '2', { ifMatch: undefined }), /ifMatch is undefined/)
  await rejects(a.update(`${path}/b`, () => '2', { fence: '' }), /fence is ""/)
  await rejects(a.transaction([{ op: 'set', path: `${path}/b`, ifMatch: undefined }]), /ifMatch is undefined/)
  await rejects(a.transaction([{ op: 'set', path: `${path}/b`, version: undefined }]), /version of an operation/)
  await rejects(a.request(`/v1/znodes${path}/b`, { method: 'PUT', headers: { 'If-Match': undefined } }), /If-Match is undefined/)
  await rejects(a.putDocument(path, { b: undefined }, { ifMatch: '*' }), /b is undefined/)
  deepEqual((await a.getDocument(path)).value, { b: 1 })
  await rejects(a.set(path, 'x'.repeat(2_000_000)), { code: 'too-large' })
})

scenario('a hand-over among 100 waiters needs few requests', async (a, path) => {
  const waiters = []
  const methods = []
  await a.lock(path, async () => {
    while (waiters.length < 100) {
      waiters.push(a.lock(path, () => {}, { sessionTimeout: 600_000 }))
      await until(async () => (await a.get(path)).stat.numChildren > waiters.length)
    }
    intercept((url, { method }) => { if (!url.includes('/sessions')) methods.push(method) })
  })
  await Promise.all(waiters)
  assert.ok(methods.length <= 10 * waiters.length, `${methods.length} requests`)
})

scenario('updates lose no change', async (a, path) => {
  await Promise.all([1, 2, 3, 4].flatMap(() => [
    a.update(`${path}/a`, old => `${Number(old?.text ?? 0) + 1}`),
    a.updateDocument(`${path}/b`, async old => ({ n: (old?.n ?? 0) + 1 })),
  ]))
  deepEqual((await a.getDocument(path)).value, { a: 4, b: { n: 4 } })
})

scenario('transactions create parents', (a, path) => a.transaction(['create', 'put'].map(op => ({ op, path: `${path}/${op}/x` }))))

scenario('a wait ends with held', (a, path) => a.lock(path, async () => {
  for (const wait of [0, 3000]) await rejects(a.lock(path, assert.fail, { wait }), { code: 'held' })
  await until(async () => (await a.children(path)).length === 1)
}))

scenario('contenders take turns, and read only their own entries', async (a, path) => {
  const asked = []
  intercept((url, { method = 'GET' }) => { if (url.split('?')[0].endsWith(path)) asked.push(method) })
  await Promise.all([false, true, true, false].flatMap(shared => [
    a.lock(path, () => sleep(200), { shared }), a.elect('/votes' + path, 'x', () => sleep(200)),
  ]))
  assert(!asked.includes('GET') && asked.length <= 24, `${asked}`)
})

scenario('a signal ends a leader and a session', async (a, path) => {
  const [end, leaders] = [new AbortController(), a.leaders(path)]
  const session = await a.session({ signal: end.signal })
  equal((await leaders.next()).value, null)
  let isWorking = false
  const leading = a.elect(path, 'me', lock => {
    isWorking = true
    return sleep(ever, lock.signal)
  }, { signal: end.signal })
  equal((await leaders.next()).value, 'me')
  // An observer can hear of the result before the candidate does.
  await until(() => isWorking)
  end.abort()
  await leading
  equal((await leaders.next()).value, null)
  assert(session.signal.aborted)
})

scenario('a timeout signal limits only the wait for a lock', async (a, path) => {
  const limit = new AbortController()
  await a.lock(path, lock => {
    limit.abort(new DOMException('', 'TimeoutError'))
    assert(lock.held)
  }, { signal: limit.signal })
})

scenario('waiting loops share a listener, and return ends them', async (a, path) => {
  const { signal } = new AbortController()
  const loops = Array.from({ length: 12 }, () => a.live(path, { signal }))
  await Promise.all(loops.map(loop => loop.next()))
  equal(getEventListeners(signal, 'abort').length, 1)
  for (const { done } of await Promise.all(loops.flatMap(loop => [loop.next(), loop.return()]))) assert(done)
})

scenario('a refused fence ends with lock-lost', (a, path) => rejects(a.lock(path, async ({ fence }) => {
  await a.delete(path, { recursive: true })
  await a.set(path, '', { fence })
}), error => error.code === 'lock-lost' && error.cause.code === 'fence-lost'))

const entryOf = lock => lock.fence.replace(';', '/')

scenario('short work on a free lock takes two requests', async (a, path) => {
  const methods = []
  intercept((url, { method = 'GET' }) => { if (!url.includes('/v1/sessions')) methods.push(method) })
  await a.lock(path, () => {})
  // A timer of the same length fires after that of the watch would have.
  await sleep(100)
  // A slow answer makes the client ask again, and then watch at once.
  if (methods.filter(method => method === 'POST').length === 1) deepEqual(new Set(methods), new Set(['POST', 'DELETE']))
})

for (const [kind, contend] of Object.entries({
  lock: (a, path, work) => a.lock(path, work),
  election: (a, path, work) => a.elect(path, 'me', work),
})) {
  scenario(`an early deletion stops the work of the ${kind}`, (a, path) => rejects(contend(a, path, async lock => {
    await a.delete(entryOf(lock))
    await until(() => lock.signal.aborted && !lock.held)
  }), { code: 'lock-lost' }))

  scenario(`the release of the ${kind} finds a deletion`, async (a, path) => {
    // The work ends before its watch would begin, also on a busy machine.
    const { setTimeout } = globalThis
    globalThis.setTimeout = (action, ms) => setTimeout(action, ms === 100 ? 60_000 : ms)
    try {
      const cause = new Error('own')
      await rejects(contend(a, path, lock => a.delete(entryOf(lock))), { code: 'lock-lost' })
      await rejects(contend(a, path, lock => a.delete(entryOf(lock)).then(() => { throw cause })), { code: 'lock-lost', cause })
    } finally {
      globalThis.setTimeout = setTimeout
    }
  })
}

scenario('closing ends everything', async (a, path) => {
  const b = new Aviary()
  await b.register(`${path}/up`)
  await b.set(`${path}/mine`, '', { session: await b.session() })
  const [config, event] = [b.config(path), b.events('/quiet').next()]
  await config.loaded()
  await rejects(b.lock(`${path}/lock`, async () => {
    const waiter = rejects(b.lock(`${path}/lock`, assert.fail), { code: 'closed' })
    await until(async () => (await a.children(`${path}/lock`)).length === 2)
    await Promise.all([b.close(), waiter])
  }), { code: 'lock-lost' })
  assert((await event).done && !config.current)
  await rejects(b.get(path), { code: 'closed' })
  deepEqual([await a.get(`${path}/up`), await a.get(`${path}/mine`), await a.children(`${path}/lock`)], [null, null, []])
})

scenario('locks wake no other subscription', async (a, path) => {
  let reads = 0
  intercept(url => { reads += url.includes('/documents/') })
  a.config(path)
  await until(() => reads >= 2)
  for (let n = 0; n < 10; n++) await a.lock('/elsewhere', () => sleep(50))
  assert(reads < 6, `${reads} reads`)
})

scenario('many reads wait in a queue', async (a, path) => {
  let [running, most] = [0, 0]
  intercept((url, request) => {
    most = Math.max(most, ++running)
    return realFetch(url, request).finally(() => running--)
  })
  await Promise.all(Array.from({ length: 150 }, () => a.get(path)))
  equal(most, 64)
})

scenario('a lock outlives a foreign page', (a, path) => a.lock(path, async () => {
  let renewals = 0
  intercept(url => (renewals += url.includes('keepalive')) < 3 ? page() : null)
  await until(() => renewals >= 3)
}))

scenario('a registration keeps its new value', async (a, path) => {
  const registration = await a.register(path, 'old')
  await registration.set('new')
  equal((await a.get(path)).text, 'new')
  await a.delete(path)
  await until(async () => (await a.get(path))?.text === 'new')
  await registration.close()
  await rejects(registration.set('late'), { code: 'closed' })
})

scenario('a key is cancelled with the password of its write', async (a, path) => {
  intercept(async (url, request) => {
    if (request.method !== 'PUT') return null
    await realFetch(url, request)
    throw new TypeError('fetch failed')
  })
  const write = { method: 'PUT', body: 'x', once: true, timeout: 300, headers: { 'Aviary-Auth': 'digest eve:secret' } }
  await rejects(a.request(`/v1/znodes${path}`, write), { outcome: 'applied' })
})

scenario('a token file is read again', async () => {
  process.env.AVIARY_TOKEN = '@token'
  const clients = [new Aviary(), new Aviary({ tokenFile: 'token' })]
  delete process.env.AVIARY_TOKEN
  intercept((_, { headers }) => new Response(headers.get('Authorization'), { headers: { 'Aviary-Node': '1' } }))
  await rejects(clients[0].get('/'), { code: 'unauthenticated' })
  for (const [content, sent] of [['one\n', 'one'], ['', 'one'], ['two', 'two'], [Buffer.from('\uFEFFthree\r\n', 'utf16le'), 'three']]) {
    writeFileSync('token', content)
    for (const client of clients) equal((await client.request('/')).text, `Bearer ${sent}`)
  }
  writeFileSync('token', Buffer.from('four', 'utf16le'))
  await rejects(new Aviary({ tokenFile: 'token' }).get('/'), /save it as UTF-8/)
})

scenario('a configuration keeps the last good value', async (a, path, troubles) => {
  const [config, seen] = [a.config(path, { default: 0, decode: ({ n }) => Number(n) || assert.fail() }), []]
  config.onChange(() => assert.fail())
  config.onChange(value => seen.push(value))
  await rejects(config.loaded({ timeout: 1 }), { code: 'unavailable' })
  equal(config.value, 0)
  for (const [code, spoil] of [['bad-document', () => a.putDocument(path, { n: 'x' })], ['no-node', () => a.delete(path, { recursive: true })]]) {
    await a.putDocument(path, { n: 1 })
    await until(() => config.current)
    const earlier = troubles.length
    await spoil()
    // A slow answer also ends `current`.
    await until(() => troubles.includes(code, earlier) && !config.current)
    equal(await config.loaded(), 1)
  }
  deepEqual(seen, [1])
  assert(troubles.includes('callback'))
})

scenario('a patch follows a refused document', async (a, path, troubles) => {
  const padding = 'x'.repeat(1000)
  await a.putDocument(path, { padding, n: '1' })
  const config = a.config(path, { decode: document => Number(document.n) ? document : assert.fail() })
  delete (await config.loaded()).padding
  await a.patchDocument(path, { n: 'bad', more: 'yes' })
  await until(() => troubles.includes('bad-document') && !config.current)
  await a.patchDocument(path, { n: '2' })
  await until(() => config.current)
  deepEqual(config.value, { padding, n: '2', more: 'yes' })
})

scenario('the cache follows the rules of exec', async (a, path) => {
  const load = cache => {
    const config = a.config(path, { cache })
    return config.loaded().finally(() => config.close())
  }
  await a.putDocument(path, { n: '1' })
  writeFileSync('notes', 'mine')
  await Promise.all(['notes', 'cache'].map(load))
  deepEqual([readFileSync('notes', 'utf8'), statSync('cache').mode & 0o777], ['mine', 0o600])
  await a.putDocument(path, { n: '2' })
  intercept(page)
  deepEqual(await load('cache'), { n: '1' })
  intercept(url => url.includes('linearizable') ? page() : null)
  deepEqual(await load('cache'), { n: '2' })
  intercept(() => Response.json({ code: 'unauthenticated' }, { status: 401, headers: { 'Aviary-Node': '1' } }))
  const refused = a.config(path, { cache: 'cache', default: 'default' })
  await rejects(refused.loaded(), { code: 'unauthenticated' })
  deepEqual([refused.value, existsSync('cache')], ['default', false])
})

const ownerOf = async (a, lock) => (await a.get(entryOf(lock))).stat.ephemeralOwner
const usedSession = (a, path) => a.lock(path, lock => ownerOf(a, lock))
const isOpen = (a, id) => a.request(`/v1/sessions/${id}`).then(() => true, () => false)

// A slow answer ends a session, so this may take several locks.
scenario('a session serves one contender at a time', (a, path) => until(async () => {
  const [old, id] = await a.lock(path, async lock => [lock, await ownerOf(a, lock)])
  return a.lock(path, one => a.lock(path, async other => {
    assert(!old.held && one.held && one.fence !== other.fence)
    return await ownerOf(a, one) === id
  }, { shared: true }), { shared: true })
}))

scenario('a lost answer ends the session of a lock', async (a, path) => {
  for (const method of ['POST', 'DELETE']) {
    intercept((url, request) => {
      if (request.method !== method || !url.includes('/v1/locks')) return null
      globalThis.fetch = realFetch
      return realFetch(url, request).then(page)
    })
    await usedSession(a, path)
    deepEqual([a.idle.resting.size, await a.children(path)], [0, []])
  }
})

scenario('a session that has ended while idle is replaced', async (a, path) => {
  await until(async () => await usedSession(a, path) && a.idle.resting.size)
  const [{ id, headers }] = a.idle.resting.keys()
  await a.request(`/v1/sessions/${id}`, { method: 'DELETE', headers })
  assert.notEqual(await usedSession(a, path), id)
})

scenario('idle sessions are few, and end', async (a, path) => {
  // These are more contenders than may poll.
  await Promise.all(Array.from({ length: 24 }, () => a.lock(path, async lock => assert(await isOpen(a, await ownerOf(a, lock))))))
  assert(a.idle.resting.size <= 8)
  await until(() => !a.sender.resources.size)
  const b = new Aviary()
  const id = await usedSession(b, path)
  await b.close()
  assert(!await isOpen(a, id))
})

scenario("a document's note is an empty value", async (a, path) => {
  const { zxid: since } = await a.set(path, '')
  await a.patchDocument(path, { pin: '1234' })
  const events = a.events(path, { since, scope: 'node' })
  deepEqual([(await events.next()).value.text, (await a.get(path)).text], ['', ''])
  await events.return()
})
