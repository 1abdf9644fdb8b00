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
