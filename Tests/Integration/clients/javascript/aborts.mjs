// Ends requests in each phase, after a garbage collection. The program must then exit by itself.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { setImmediate } from 'node:timers/promises'
import { exchange } from '../../../../clients/javascript/client/exchange.js'

async function collectGarbage() {
  // A weak reference holds its target until the current task ends.
  await setImmediate()
  globalThis.gc()
}

/** Starts a request to a server that the caller plays. */
async function begin(scheme, request) {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const node = `${scheme}://127.0.0.1:${server.address().port}`
  const failure = exchange(node, '/', { patience: 600_000, ...request }).catch(error => error)
  const [socket] = await once(server, 'connection')
  server.close()
  // The client may reset the connection.
  const closed = new Promise(resolve => socket.on('error', resolve).on('close', resolve))
  await Promise.race([once(socket, 'data'), closed])
  await collectGarbage()
  return { socket, failure, closed }
}

const endless = header => `HTTP/1.1 200 OK\r\n${header}\r\nContent-Length: 1000\r\n\r\n{}\n`

const cases = {
  async 'before the answer'(end) {
    const { failure, closed } = await begin('http', { method: 'POST', body: 'x', signal: end.signal })
    end.abort()
    assert.equal(await failure, end.signal.reason)
    await closed
  },
  async 'during the handshake'(end) {
    const { socket, failure, closed } = await begin('https', { signal: end.signal })
    end.abort()
    assert.equal(await Promise.race([failure, closed, setImmediate('still waits')]), end.signal.reason)
    socket.destroy()
  },
  async 'during a stream'(end) {
    const onLine = () => collectGarbage().then(() => end.abort())
    const { socket, failure, closed } = await begin('http', { signal: end.signal, onLine })
    socket.write(endless('Aviary-Node: 1'))
    assert.equal(await failure, end.signal.reason)
    await closed
  },
  async 'with an unread page of a proxy'() {
    const { socket, failure, closed } = await begin('http', {})
    socket.write(endless('Server: proxy'))
    assert.equal((await failure).code, 'not-aviary')
    await closed
  },
  async 'at the time limit'() {
    const { failure, closed } = await begin('http', { patience: 2000 })
    assert.equal((await failure).message, 'no answer in time')
    await closed
  },
}

for (const [name, run] of Object.entries(cases)) {
  console.log(name)
  await run(new AbortController())
}
