// What Node has, and a browser lacks.

const { process } = /** @type {any} */ (globalThis)

/** @type {Record<string, string | undefined>} */
export const environment = process?.env ?? {}

/** The module `fs`, which Node 20.16 and later give without waiting. */
export const readyFiles = process?.getBuiltinModule?.('fs')

/**
 * The name is a variable, so that bundlers do not look for the module.
 * @returns {Promise<any>}
 */
export const loadFiles = async (name = 'node:fs') => readyFiles ?? import(/* webpackIgnore: true */ /* @vite-ignore */ name)
