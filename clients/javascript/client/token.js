import { AviaryError } from './error.js'
import { loadFiles } from './platform.js'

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
