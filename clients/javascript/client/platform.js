// What Node has, and a browser lacks.

const { process } = /** @type {any} */ (globalThis)

/** @type {Record<string, string | undefined>} */
export const environment = process?.env ?? {}

export const isNode = Boolean(process?.versions?.node) && !globalThis.location

/** What `KnownNodes` may do here. */
export const abilities = {
  maySendHeaders: isNode,
  get isVerified() { return environment.NODE_TLS_REJECT_UNAUTHORIZED !== '0' },
}

/** The module `fs`, which Node 20.16 and later give without waiting. */
export const readyFiles = process?.getBuiltinModule?.('fs')

/**
 * Loads a module of Node. The name is a variable, so that bundlers do not look for the module.
 * @param {string} name
 * @returns {Promise<any>}
 */
export const load = name => import(/* webpackIgnore: true */ /* @vite-ignore */ name)

/** @returns {Promise<any>} */
export const loadFiles = async () => readyFiles ?? load('node:fs')

/** @returns {Promise<Crypto>} For Node 18, which has no global `crypto`. */
export const loadCrypto = async () => (await load('node:crypto')).webcrypto
