// Runs the commands of test_scenarios.py.

import { createInterface } from 'node:readline'
import { Aviary, sleep } from 'aviary-client'

const aviary = new Aviary({ timeout: 1000 * process.argv[2] })
const holding = { sessionTimeout: 1000 * process.argv[3] }
const ever = 1e9

const hold = say => async lock => {
  say(lock.fence)
  await sleep(ever, lock.signal)
  say(lock.held)
}

const commands = {
  get: async (say, path) => say((await aviary.get(path))?.text ?? null),
  children: async (say, path) => say(await aviary.children(path)),
  set: async (say, path, value, fence) => say((await aviary.set(path, value, fence ? { fence } : {})).zxid),
  async append(say, path, count) {
    for (let n = 0; n < count; n++) say((await aviary.create(path, `${n}`, { sequential: true })).path)
  },
  async protect(say, path) {
    const acl = [{ scheme: 'ip', id: '127.0.0.1', perms: ['read'] }]
    await aviary.set(path + '/set', Uint8Array.of(0xff), { acl })
    await aviary.create(path + '/create', 'ü', { acl })
    await aviary.patchDocument(path, { patch: '1' }, { acl })
    await aviary.transaction([{ op: 'put', path: path + '/put', acl }])
    await aviary.register(path + '/register', 'up', { acl })
    say('registered')
  },
  async swap(say, path) {
    const { tag, bytes } = await aviary.get(path)
    for (let n = 0; n < 2; n++) say((await aviary.set(path, bytes.reverse(), { ifMatch: tag })).path)
  },
  delete: (say, path) => aviary.delete(path, { recursive: true }),
  move: (say, from, to, text) => aviary.transaction([{ op: 'put', path: to, text }, { op: 'check', path: from, text }, { op: 'delete', path: from }]),
  async document(say, path, value, patch) {
    await aviary.putDocument(path, JSON.parse(value))
    await aviary.patchDocument(path, JSON.parse(patch))
    say((await aviary.getDocument(path)).value)
  },
  async live(say, path) { for await (const value of aviary.live(path)) say(value) },
  async events(say, path, since) { for await (const event of aviary.events(path, { since })) say(event.path) },
  async session(say, path) {
    const session = await aviary.session()
    await aviary.set(path, '', { session })
    say((await aviary.get(path)).stat.ephemeralOwner === session.id)
    await session.close()
  },
  attempt: (say, path) => aviary.lock(path, lock => say(lock.held), { queue: false }),
  lock: (say, path) => aviary.lock(path, hold(say), holding),
  elect: (say, path, value) => aviary.elect(path, value, hold(say), holding),
  leader: async (say, path) => say(await aviary.leader(path)),
  async register(say, path, seconds) {
    const registration = await aviary.register(path, 'here', holding)
    say(true)
    await sleep(1000 * seconds)
    await registration.close()
  },
}

for await (const line of createInterface({ input: process.stdin })) {
  const [id, name, ...words] = JSON.parse(line)
  const tell = kind => value => console.log(JSON.stringify([id, kind, value]))
  commands[name](tell('value'), ...words).then(() => 'done', error => `${error.code ?? error.stack} ${error.outcome}`).then(tell('end'))
}
