// More contenders than a process has long polls.

import { equal } from 'node:assert/strict'
import { test } from 'node:test'
import { Aviary, sleep } from 'aviary-client'
import { sendByFetch, transport } from './node_modules/aviary-client/client/transport.js'

transport.send = sendByFetch

const maxPolls = 256
const patient = { sessionTimeout: 120_000 }
const realFetch = fetch

async function until(condition) {
  while (!condition()) await sleep(20)
}

/** Notes the targets of long polls, and the reads that only the bell causes. */
function record() {
  const seen = { polled: new Set(), rung: [] }
  globalThis.fetch = (url, request) => {
    const { pathname, searchParams } = new URL(url)
    if (searchParams.has('consistency')) {
      if (searchParams.has('wait')) seen.polled.add(pathname)
      else seen.rung.push(pathname)
    }
    return realFetch(url, request)
  }
  return seen
}

const countBelow = (path, targets) => new Set([...targets].filter(each => each.includes(`${path}/`))).size

/** Holds a lock until `open` is called, and returns when `count` contenders wait for it. */
async function queue(contend, path, count, seen) {
  let open
  const turns = [contend(() => new Promise(resolve => { open = resolve }))]
  await until(() => open)
  const line = { open, turns, onTurn: () => {} }
  for (let index = 0; index < count; index++) turns.push(contend(() => line.onTurn()))
  await until(() => countBelow(path, [...seen.polled, ...seen.rung]) === count + 1)
  return line
}

test('waiters take the long polls that others have left', { timeout: 100_000 }, async t => {
  const aviary = new Aviary({ timeout: 60_000 })
  t.after(() => aviary.close())
  const seen = record()
  const waiters = maxPolls + 10
  const lock = await queue(work => aviary.lock('/crowd', work, patient), '/crowd', waiters, seen)
  const election = await queue(work => aviary.elect('/late', 'me', work, patient), '/late', 5, seen)
  equal(seen.polled.size, maxPolls)

  // After 17 turns, each contender has a long poll.
  let turns = 0
  lock.onTurn = () => { if (++turns === 50) seen.rung = [] }
  lock.open()
  await Promise.all(lock.turns)
  equal(turns, waiters)
  await t.test('in the same queue', () => equal(seen.rung.length, 0))

  await t.test('in an election, whose leader takes one too', async () => {
    const polls = countBelow('/late', seen.polled)
    seen.rung = []
    election.open()
    await Promise.all(election.turns)
    equal(polls, 6)
    equal(seen.rung.length, 0)
  })
})
