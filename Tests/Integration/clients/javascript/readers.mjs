// What a subscriber asks for, and where. A script answers in place of the nodes.

import { deepEqual, equal } from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { test } from 'node:test'
import { Aviary } from '../../../../clients/javascript/client.js'
import { parse } from '../../../../clients/javascript/client/json.js'
import { PatchedText } from '../../../../clients/javascript/client/patch.js'
import { Reader } from '../../../../clients/javascript/client/reader.js'
import { Sender } from '../../../../clients/javascript/client/sender.js'
import { sendByFetch, transport } from '../../../../clients/javascript/client/transport.js'

transport.send = sendByFetch

const nodes = [1, 2, 3].map(port => `http://127.0.0.1:${port}`)
const answer = (number, text = '{}', kind = 'json', status = 200) =>
  new Response(text, { status, headers: { 'Aviary-Node': 1, ETag: `"${number}"`, 'Aviary-Zxid': number, 'Content-Type': `application/${kind}` } })
const problem = (status, code) => answer(0, JSON.stringify({ code, retryable: status === 503 }), 'problem+json', status)
const readerOf = sender => new Reader(sender, '/v1/documents/a', {})

/** Returns the list that gets the freshness which each request asks for. */
function script(...answers) {
  const asked = []
  globalThis.fetch = async (url, { headers }) => {
    const stated = new URL(url).searchParams.get('consistency')
    asked.push(stated === 'local' ? headers.get('Aviary-Min-Zxid') : stated)
    return answers.shift()
  }
  return asked
}

test('patches', () => {
  for (const [document, patch, result] of JSON.parse(readFileSync('../patches.json'))) {
    const patched = new PatchedText(document).apply(patch)
    equal(patched.text, result)
    deepEqual(patched.parsed(), parse(result))
  }
})

test('a caller may change its document', () => {
  const patched = new PatchedText('{"a":{"__proto__":[{"b":1.10}]},"c":{}}').apply('{"c":{"d":[1]}}')
  const { a, c } = patched.parsed().value
  a.__proto__[0].b = 2
  c.d.pop()
  deepEqual(patched.parsed(), parse(patched.text))
})

test('a patch builds on the last state, however that has come', async () => {
  const steps = [
    ['json', '{"a":{"b":1}}', '{"a":{"b":1}}'],
    ['merge-patch+json', '{"a":{"c":2}}', '{"a":{"b":1,"c":2}}'],
    ['merge-patch+json', '{"a":3}', '{"a":3}'],
    ['merge-patch+json', '{"a":{"d":4}}', '{"a":{"d":4}}'],
    ['json', '{"f":5}', '{"f":5}'],
    ['merge-patch+json', '{"e":6}', '{"e":6,"f":5}'],
    ['merge-patch+json', '{"ee":7}', '{"e":6,"ee":7,"f":5}'],
    ['merge-patch+json', '{".":8,"e":null}', '{".":8,"ee":7,"f":5}'],
  ]
  script(...steps.map(([kind, text], index) => answer(index + 1, text, kind)))
  const reader = readerOf(new Sender({ nodes }))
  for (const [, , whole] of steps) {
    await reader.read('')
    equal(reader.state.content.text, whole)
  }
})

test('only the read after a change does without the leader', async () => {
  for (const between of [answer(2, '{', 'merge-patch+json'), answer(2, '[]', 'merge-patch+json'), problem(410, 'zxid-diverged'), problem(503, 'electing')]) {
    const asked = script(answer(1), between, answer(2, '{"a":1}'), answer(3, '{"b":2}', 'merge-patch+json'), answer(3, null, 'json', 304))
    const reader = readerOf(new Sender({ nodes }))
    for (const zxid of ['', '2', '3', '']) await reader.read(zxid)
    deepEqual(asked, ['linearizable', '2', 'linearizable', '3', 'linearizable'])
    equal(reader.state.content.text, '{"a":1,"b":2}')
  }
})

test('a subscriber sees the writes of its client', async () => {
  const [asked, sender] = [script(answer(1), answer(3), answer(3)), new Sender({ nodes })]
  const reader = readerOf(sender)
  await reader.read('')
  await sender.send('/v1/znodes/a', { method: 'PUT', repeatable: true })
  await reader.read('2')
  equal(asked.pop(), 'linearizable')
})

test('only subscriptions spread', async () => {
  globalThis.fetch = async () => answer(1)
  for (const [keepOrder, variable, count] of [[undefined, '', 3], [undefined, '1', 1], [true, '', 1], [false, '1', 3]]) {
    process.env.AVIARY_KEEP_ORDER = variable
    const used = new Set()
    for (let n = 0; n < 100; n++) {
      const sender = new Sender({ nodes, keepOrder })
      used.add((await readerOf(sender).ask({})).node)
      equal((await sender.send('/')).node, nodes[0])
    }
    deepEqual([...used].sort(), nodes.slice(0, count))
  }
})

test('waiting subscribers learn of an outage from the first ones', async () => {
  const asked = script(...Array.from({ length: 90 }, () => problem(503, 'electing')))
  const sender = new Sender({ nodes })
  const onOutage = () => Promise.reject(new Error('enough'))
  await Promise.allSettled(Array.from({ length: 30 }, () => new Reader(sender, '/v1/documents/a', { onOutage }).read('')))
  equal(asked.length, 6 * nodes.length)
})

/** Loads a configuration from nodes that have this document. */
async function load(text, options, values) {
  const seen = { heard: [], warnings: [] }
  globalThis.fetch = async url => answer('0000000100000001', url.includes('/documents') ? text : '{}')
  const client = new Aviary({ nodes, values, onTrouble: error => seen.warnings.push(error.code) })
  const config = client.config('/a', options)
  config.onChange(value => seen.heard.push(value))
  const value = await config.loaded(30_000)
  await client.close()
  return { value, ...seen }
}

test('a start with a cache loads and calls back', async () => {
  const folder = mkdtempSync(tmpdir() + '/cache')
  for (const port of ['80', '80', 'eighty']) {
    const { value, heard } = await load(`{"port":"${port}"}`, { cache: folder + '/c', decode: document => BigInt(document.port) })
    deepEqual([value, heard.pop()], [80n, 80n])
  }
  rmSync(folder, { recursive: true })
})

test('the default fills missing keys', async () => {
  const options = { default: { beta: false, db: { pool: 1 } }, fill: true }
  const { value, warnings } = await load('{"beta":"false","db":{"host":"a"}}', options)
  deepEqual([value, warnings], [{ beta: 'false', db: { host: 'a', pool: 1 } }, []])
})
