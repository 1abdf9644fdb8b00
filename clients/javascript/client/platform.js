// What Node has, and a browser lacks.

import { onAbort } from './time.js'

const { process } = /** @type {any} */ (globalThis)

/** @type {Record<string, string | undefined>} */
export const environment = process?.env ?? {}

/** What `KnownNodes` may do here. */
export const transport = {
  maySendHeaders: Boolean(process?.versions?.node) && !globalThis.location,
  get isVerified() { return environment.NODE_TLS_REJECT_UNAUTHORIZED !== '0' },
}

/** The module `fs`, which Node 20.16 and later give without waiting. */
export const readyFiles = process?.getBuiltinModule?.('fs')

/**
 * Loads a module of Node. The name is a variable, so that bundlers do not look for the module.
 * @param {string} name
 * @returns {Promise<any>}
 */
const load = name => import(/* webpackIgnore: true */ /* @vite-ignore */ name)

/** @returns {Promise<any>} */
export const loadFiles = async () => readyFiles ?? load('node:fs')

/** @returns {Promise<Crypto>} For Node 18, which has no global `crypto`. */
export const loadCrypto = async () => (await load('node:crypto')).webcrypto

/** @typedef {{ onConnect(abort: (error: Error) => void): void, onError(error: Error): void }} Handler */

/**
 * The options that make `fetch` end with the signal.
 *
 * In some builds of Node 18, such as Debian 12's, only a weak reference leads from the signal to the
 * request. After a garbage collection, an abort does nothing. So there, a dispatcher ends the request.
 * @param {AbortSignal} signal It must be aborted in the end, so that it forgets the request.
 * @returns {{ signal: AbortSignal, dispatcher?: object }}
 */
export function endingWith(signal) {
  if (!/^1[89]\./.test(process?.versions?.node ?? '')) return { signal }
  // The program may have set its own, for a proxy or for tests.
  const usual = () => Reflect.get(globalThis, Symbol.for('undici.globalDispatcher.1'))
  const dispatcher = {
    get isMockActive() { return usual().isMockActive },
    /** @param {object} options @param {Handler} handler */
    dispatch(options, handler) {
      const onConnect = handler.onConnect.bind(handler)
      const aborted = () => new Error('The request was aborted.')
      // Without a connection, there is nothing to close yet, but the caller must not wait.
      const forget = onAbort(signal, () => handler.onError(aborted()))
      handler.onConnect = abort => {
        forget()
        onConnect(abort)
        onAbort(signal, () => abort(aborted()))
      }
      return signal.aborted || usual().dispatch(options, handler)
    },
  }
  return { signal, dispatcher }
}
