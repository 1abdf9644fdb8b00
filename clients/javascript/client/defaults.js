// How a document relates to the default of its configuration object.

/** @param {any} value */
const isObject = value => Boolean(value) && [Object.prototype, null].includes(Object.getPrototypeOf(value))

/**
 * Adds the default's keys that the document lacks, at every depth.
 * @param {any} document
 * @param {any} fallback
 * @returns {any}
 */
export function filled(document, fallback) {
  if (!isObject(document) || !isObject(fallback)) return document
  const own = Object.entries(document).map(([key, value]) => [key, filled(value, fallback[key])])
  return { ...fallback, ...Object.fromEntries(own) }
}

/**
 * The paths at which text replaces a boolean, a number or a list.
 * @param {any} document
 * @param {any} fallback
 * @param {string} path
 * @returns {string[]}
 */
export function turnedToText(document, fallback, path) {
  if (isObject(document) && isObject(fallback)) {
    return Object.keys(fallback).flatMap(key => turnedToText(document[key], fallback[key], `${path}/${key}`))
  }
  const hasType = ['boolean', 'number'].includes(typeof fallback) || Array.isArray(fallback)
  return hasType && typeof document === 'string' ? [path] : []
}
