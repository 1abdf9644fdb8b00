// The client's decisions, without a node.

import assert from 'node:assert/strict'
import { webcrypto } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { newestFirst } from '../../../../clients/javascript/client/cache.js'
import { AviaryError } from '../../../../clients/javascript/client/error.js'
import { LongNumber, parse, stringify } from '../../../../clients/javascript/client/json.js'
import { KeySlots, newHeader } from '../../../../clients/javascript/client/key-slots.js'
import { KnownNodes } from '../../../../clients/javascript/client/known-nodes.js'
import { RenewalPlan } from '../../../../clients/javascript/client/renewal-plan.js'
import { isTemporary, pauseAfter } from '../../../../clients/javascript/client/retries.js'
import { Sender } from '../../../../clients/javascript/client/sender.js'
import { expiryOf, sharedCalls } from '../../../../clients/javascript/client/token.js'

const inNode = { isVerified: true, maySendHeaders: true }

for (const each of JSON.parse(readFileSync(new URL('../../client_contract/known_nodes.json', import.meta.url)))) {
  test(each.name, () => {
    const known = new KnownNodes(each.configured, { ...inNode, isVerified: each.isVerified ?? true })
    const warnings = each.steps.flatMap(({ from, status = 200, members, ensemble, hasMetMember = false }) => from
      ? known.note(from, status, new Map([['aviary-members', members], ['aviary-ensemble', ensemble]]))
      : known.noteFailedRound(hasMetMember) ?? [])
    assert.deepEqual(known.all, each.nodes)
    assert.deepEqual(Object.fromEntries(Object.entries(known.headers(each.configured[0])).filter(([, value]) => value)), each.sends)
    assert.equal(warnings.length, each.warnings)
  })
}

test('a learned node is asked for everything but the routes of one node', () => {
  const read = path => JSON.parse(readFileSync(new URL(path, import.meta.url)))
  const known = new KnownNodes(['https://a:1'], inNode)
  known.note('https://a:1', 200, new Map([['aviary-members', 't1 https://a:1 https://b:1']]))
  const refused = Object.keys(read('../../../../openapi/aviary.json').paths).filter(route => !known.mayAsk('https://b:1', route))
  assert.deepEqual(refused.sort(), read('../../client_contract/routes_of_one_node.json').sort())
})

test('a learned node renews a session only if the configured one fails', () => {
  const [a, b, c] = [...'abc'].map(name => `https://${name}:1`)
  const known = new KnownNodes([a], inNode)
  const plan = new RenewalPlan([a], a, 20_000, known)
  known.note(a, 200, new Map([['aviary-members', `t1 ${a} ${b} ${c}`]]))
  for (const [number, node] of [a, a, a, b, c, b].entries()) {
    assert.equal(plan.next(4000).node, node)
    if (number !== 2) plan.confirmed(node)
  }
  assert.ok(known.mayAsk(b, '/v1/znodes/a') && !known.mayAsk(b, '/v1/recovery'))
})

test('a browser sends no header that needs a preflight', () => {
  const known = new KnownNodes(['https://a', 'https://b'], { isVerified: true, maySendHeaders: false })
  assert.deepEqual(Object.values(known.headers('https://a')), [null, null])
})

test('pauses grow, with jitter', () => {
  for (const [round, chance, pause] of [[0, 0, 100], [0, 1, 50], [3, 0, 800], [5, 0, 2000], [9999, 1, 1000]]) {
    assert.equal(pauseAfter(round, chance), pause)
  }
})

test('only some errors lead to the next address', () => {
  for (const [code, outcome, retryable, repeatable, expected] of [
    ['electing', 'not-applied', true, false, true],
    ['certificate', 'not-applied', false, false, true],
    ['held', 'not-applied', true, true, false],
    ['unauthenticated', 'not-applied', false, true, false],
    ['not-aviary', 'unknown', false, true, true],
    ['not-aviary', 'unknown', false, false, false],
  ]) assert.equal(isTemporary({ code, outcome, problem: { retryable } }, repeatable), expected, code)
})

test('numbers keep their text', () => {
  const long = ['1234567890123456789', '12e345', '-1e999', '1e-999', '0.10000000000000001']
  for (const number of ['1', '1.10', '-0', '0.0', '1E3', '0.0000001', ...long]) {
    const text = `{"a":${number},"__proto__":[${number},"\\"1.10"]}`
    const { value, spellings } = parse(text)
    assert.equal(value.a instanceof LongNumber, long.includes(number), number)
    assert.equal(stringify(value, { spellings }), text)
    assert.equal(stringify({ a: 7 }, { spellings }), '{"a":7}')
  }
})

test('the higher zxid wins, unless the cache is of another ensemble', () => {
  for (const [zxid, ensemble, best] of [['1', 'a', '2'], ['3', 'a', '3'], ['3', null, '3'], ['3', 'b', '2']]) {
    assert.equal(newestFirst([{ zxid: '2', ensemble: 'a' }], { zxid, ensemble })[0].zxid, best)
  }
})

test('two nodes renew in turn, and attempts get hasty while the lease is in danger', () => {
  for (const [dead, expected] of [['', 'babab'], ['a', 'babcb'], ['b', 'bacac']]) {
    const plan = new RenewalPlan([...'abc'], 'a', 20_000, new KnownNodes([], inNode))
    for (const node of expected) {
      assert.equal(plan.next(4000).node, node)
      if (node !== dead) plan.confirmed(node)
    }
    assert.deepEqual([4, 6, 9, 11, 21].map(age => plan.next(1000 * age).headStart), [2500, 2500, 2500, 250, 2500])
  }
})

test('only a JWT with exp expires', () => {
  const jwt = claims => `e30.${Buffer.from(JSON.stringify(claims)).toString('base64url')}.c2ln`
  for (const [token, expiry] of [
    [jwt({ exp: 7 }), 7000],
    [jwt({ exp: 7.5, name: 'Zoë ???>>>' }), 7500],
    [jwt({}), Infinity],
    ['a.b.c', Infinity],
    ['ordinary', Infinity],
  ]) assert.equal(expiryOf(token), expiry, token)
})

test('requests share one call of a token function, until its result is old', async context => {
  let calls = 0
  const read = sharedCalls(async () => `token-${++calls}\n`)
  assert.deepEqual(await Promise.all([read(), read()]), ['token-1', 'token-1'])
  const later = Date.now() + 1000
  context.mock.method(Date, 'now', () => later)
  assert.equal(await read(), 'token-2')
})

test('a failed token function names its cause', async () => {
  for (const [getToken, message] of [
    [() => { throw new Error('no file') }, /no file/],
    [() => Promise.reject(new Error('no issuer')), /no issuer/],
    [() => '', /no text/],
    [() => ({ token: 'a' }), /no text/],
    [() => 'two\nlines', /one line/],
  ]) await assert.rejects(sharedCalls(getToken)(), { code: 'unauthenticated', message })
})

test('a slot is used again only while it is offered, fresh and the client\'s own', context => {
  let now = Date.now()
  context.mock.method(Date, 'now', () => now)
  context.mock.method(performance, 'now', () => now)
  for (const [offer, retention, age, idle, token, isUsedAgain] of [
    ['1', '', 0, 999, 'a', true],
    ['1', '', 0, 1000, 'a', false],
    ['1', '', 59_999, 0, 'a', true],
    ['1', '', 60_000, 0, 'a', false],
    ['1', '60000', 6000, 0, 'a', false],
    ['1', '', 0, 0, 'b', false],
    ['2', '', 0, 0, 'a', false],
    ['', '', 0, 0, 'a', false],
  ]) {
    const slots = new KeySlots()
    const first = slots.take('a', webcrypto)
    now += age
    slots.keepIfOffered(first, new Headers({ 'Aviary-Key-Next': offer, 'Aviary-Key-Retention-Ms': retention }))
    now += idle
    const header = newHeader(slots.take(token, webcrypto), webcrypto)
    assert.equal(new RegExp(`^${first.key} 1 [0-9a-f]{16}$`).test(header), isUsedAgain)
    assert.equal(header.startsWith(first.key), isUsedAgain)
    assert.equal(slots.take(token, webcrypto).number, 0)
  }
})

test('a batch keeps all its slots unless its answers pause', context => {
  let now = Date.now()
  context.mock.method(Date, 'now', () => now)
  context.mock.method(performance, 'now', () => now)
  for (const [pause, kept] of [[900, 5], [1000, 1]]) {
    const slots = new KeySlots()
    const takeFive = () => Array.from({ length: 5 }, () => slots.take('a', webcrypto))
    for (const slot of takeFive()) {
      now += pause
      slots.keepIfOffered(slot, new Headers({ 'Aviary-Key-Next': '1' }))
    }
    assert.equal(takeFive().filter(slot => slot.number).length, kept)
  }
})

test('a registration writes again if its token is refused after a lost copy', async () => {
  const sender = new Sender({ nodes: '127.0.0.1' })
  const outcomes = ['unknown', 'not-applied']
  sender.send = async () => { throw new AviaryError('unauthenticated', '', { outcome: outcomes.shift() }) }
  await assert.rejects(sender.persist('/v1/znodes/a', { once: true }), { outcome: 'not-applied' })
})
