// Checks of options. A misspelt or empty condition must not give a write without one.

/**
 * @param {object} others The options that a call does not know.
 * @throws {TypeError} If there are any.
 */
export function refuseUnknown(others) {
  const [name] = Object.keys(others)
  if (name) throw new TypeError(`There is no option ${name}.`)
}

/**
 * @param {Record<string, unknown>} options Those of a write, or the headers of a request.
 * @throws {TypeError} For a condition without a value.
 */
export function refuseEmptyConditions(options) {
  for (const name of ['ifMatch', 'fence', 'session', 'acl', 'If-Match', 'If-None-Match', 'Aviary-Fence']) {
    if (name in options && !options[name]) throw new TypeError(`${name} is ${JSON.stringify(options[name])}. Leave it out for a write without it.`)
  }
}

/**
 * @param {Record<string, unknown>} operation A step of a transaction. JSON would leave an undefined member out.
 * @throws {TypeError} For such a member, and for a condition without a value.
 */
export function refuseGaps(operation) {
  refuseEmptyConditions(operation)
  const name = Object.keys(operation).find(name => operation[name] === undefined)
  if (name) throw new TypeError(`The member ${name} of an operation is undefined.`)
}
