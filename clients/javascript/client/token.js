import { AviaryError } from './error.js'
import { loadFiles } from './platform.js'
import { sleep, stopwatch } from './time.js'

/** For how long a running subscription or session waits for a new token in its file. */
export const longestTokenWait = 30_000

/** @param {string | null | undefined} text */
export function tokenIn(text) {
  if (typeof (text ?? '') !== 'string') throw new TypeError('token is a string, or a function that returns one.')
  const token = text?.trim() || null
  if (/^@|[^ -~]/.test(token ?? '')) throw new AviaryError('unauthenticated', 'A token is one line of ASCII. For a file, use tokenFile.')
  return token
}

/** @param {Uint8Array} bytes In UTF-8, or in UTF-16 with a byte-order mark, as PowerShell writes it. */
function textOf(bytes) {
  const encoding = { '255,254': 'utf-16le', '254,255': 'utf-16be' }[bytes.subarray(0, 2).join()]
  const text = new TextDecoder(encoding).decode(bytes)
  if (text.includes('\0') || text.includes('\uFFFD')) throw new Error('it is not UTF-8; save it as UTF-8')
  return text
}

/** @param {string} file @param {string | null} last Stays in use while the file is being replaced. */
export async function readToken(file, last) {
  try {
    const token = tokenIn(textOf(await (await loadFiles()).promises.readFile(file)))
    if (!token) throw new Error('it is empty')
    return token
  } catch (error) {
    if (last) return last
    throw new AviaryError('unauthenticated', `The token file ${file} cannot be used: ${/** @type {Error} */ (error).message}`)
  }
}

const longestCall = 10_000

/**
 * The claim `exp` of a JWT, in milliseconds since 1970. Any other token never expires.
 * @param {string} token
 */
export function expiryOf(token) {
  try {
    return 1000 * (JSON.parse(atob(token.split('.')[1].replaceAll('-', '+').replaceAll('_', '/'))).exp ?? Infinity)
  } catch {
    return Infinity
  }
}

/**
 * Lets all requests share one call of a program's token function. The result serves for a second.
 * @param {() => string | Promise<string>} getToken
 */
export function sharedCalls(getToken) {
  /** @type {Promise<string> | undefined} */
  let call
  let age = () => 0
  async function run() {
    const end = new AbortController()
    age = () => 0
    try {
      const late = sleep(longestCall, end.signal).then(() => new Error(`it takes more than ${longestCall / 1000} s`))
      const result = await Promise.race([getToken(), late])
      const token = typeof result === 'string' && tokenIn(result)
      if (!token) throw result instanceof Error ? result : new Error('it returned no text')
      return token
    } catch (error) {
      throw new AviaryError('unauthenticated', `The token function has failed: ${error}`)
    } finally {
      end.abort()
      age = stopwatch()
    }
  }
  return () => {
    if (!call || age() >= 1000) call = run()
    return call
  }
}

/**
 * Waits for another token. False if none comes in time.
 * @param {() => Promise<string | null>} read
 * @param {string | null} refused
 * @param {number} limit With 0, the token is read once.
 * @param {AbortSignal} [signal]
 */
export async function tokenChanges(read, refused, limit, signal) {
  for (const elapsed = stopwatch(); await read() === refused;) {
    if (elapsed() >= limit) return false
    await sleep(250, signal)
    signal?.throwIfAborted()
  }
  return true
}
