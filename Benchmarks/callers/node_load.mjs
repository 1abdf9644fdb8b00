// Repeats one call of Aviary's JavaScript client, or the least that a client of etcd's gateway must
// do, and prints the seconds for each.
//
//   node_load.mjs aviary|etcd ADDRESS JOB PATH TASKS SECONDS

import { Aviary } from '../../clients/javascript/client.js'
import { load } from '../../clients/javascript/client/platform.js'

const { Agent, request } = await load('node:http')
const { Buffer, process } = /** @type {any} */ (globalThis)
const [library, address, job, path, tasks, seconds] = process.argv.slice(2)
const value = 'x'.repeat(100)

function aviaryCalls() {
  const aviary = new Aviary(address)
  return { get: () => aviary.get(path), set: () => aviary.set(path, value) }
}

function etcdCalls() {
  const [host, port] = address.split(':')
  const agent = new Agent({ keepAlive: true })
  /** @param {string} operation @param {object} [fields] */
  async function ask(operation, fields) {
    const response = await new Promise((resolve, reject) => {
      request({ host, port, agent, method: 'POST', path: `/v3/kv/${operation}` }, resolve).on('error', reject)
        .end(JSON.stringify({ key: btoa(path), ...fields }))
    })
    if (response.statusCode !== 200) throw new Error(`etcd has answered ${response.statusCode}.`)
    /** @type {Uint8Array[]} */
    const pieces = []
    await new Promise(resolve => response.on('data', (/** @type {Uint8Array} */ piece) => pieces.push(piece)).on('end', resolve))
    return JSON.parse(Buffer.concat(pieces))
  }
  return { get: async () => Buffer.from((await ask('range')).kvs[0].value, 'base64'), set: () => ask('put', { value: btoa(value) }) }
}

/** @param {() => Promise<unknown>} call @param {number} milliseconds */
async function secondsForEach(call, milliseconds) {
  const start = performance.now()
  let count = 0
  const repeat = async () => { for (; performance.now() - start < milliseconds; count++) await call() }
  await Promise.all(Array.from({ length: tasks }, repeat))
  return (performance.now() - start) / 1000 / count
}

const call = (library === 'aviary' ? aviaryCalls() : etcdCalls())[job === 'get' ? 'get' : 'set']
// For V8's compiler.
await secondsForEach(call, 1500)
console.log(await secondsForEach(call, 1000 * seconds))
