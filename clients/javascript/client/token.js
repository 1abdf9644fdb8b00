import { AviaryError } from './error.js'
import { loadFiles } from './platform.js'
import { sleep, stopwatch } from './time.js'

/** For how long a running subscription or session waits for a new token in its file. */
export const longestTokenWait = 30_000

/** @param {string | null | undefined} text */
export function tokenIn(text) {
  const token = text?.trim() || null
  if (/^@|[^ -~]/.test(token ?? '')) throw new AviaryError('unauthenticated', 'A token is one line of ASCII. For a file, use tokenFile.')
  return token
}

/** @param {string} file @param {string | null} last Stays in use while the file is being replaced. */
export async function readToken(file, last) {
  try {
    const token = tokenIn(await (await loadFiles()).promises.readFile(file, 'utf8'))
    if (!token) throw new Error('it is empty')
    return token
  } catch (error) {
    if (last) return last
    throw new AviaryError('unauthenticated', `The token file ${file} cannot be used: ${/** @type {Error} */ (error).message}`)
  }
}

/**
 * Waits for another token in the file. False if none comes in time.
 * @param {string} file
 * @param {string | null} refused
 * @param {number} limit With 0, the file is read once.
 * @param {AbortSignal} [signal]
 */
export async function tokenChanges(file, refused, limit, signal) {
  for (const elapsed = stopwatch(); await readToken(file, refused) === refused;) {
    if (elapsed() >= limit) return false
    await sleep(250, signal)
    signal?.throwIfAborted()
  }
  return true
}
