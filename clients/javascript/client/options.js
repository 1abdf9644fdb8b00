// Warnings about options that have no effect.

const printed = new Set()

/** @param {string} message */
export function warnOnce(message) {
  if (!printed.has(message)) console.warn(`Aviary: ${message}`)
  printed.add(message)
}

/** @param {object} others The options that a call does not know. */
export function warnOfUnknown(others) {
  for (const name of Object.keys(others)) warnOnce(`The option ${name} is unknown here, and is ignored.`)
}

/** @param {Record<string, unknown>} options Those of a write. */
export function warnOfLostConditions(options) {
  for (const name of ['ifMatch', 'fence']) {
    if (name in options && options[name] == null) warnOnce(`${name} is ${options[name]}, so the write lacks this condition.`)
  }
}
