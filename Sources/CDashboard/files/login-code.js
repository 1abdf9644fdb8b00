// Reads the codes of `aviary access add --login`.

/**
 * The token of a login code, which may stand in a whole command. Any other text is a token itself.
 * @param {string} text
 */
export function tokenIn(text) {
  const digits = text.match(/avylogin_([\w-]*)/)?.[1]
  if (digits === undefined) return text
  // Each field has its length in two bytes: the ensemble, the nodes, the token, and the CA certificates.
  let rest = digits.length % 4 === 1 ? '' : atob(digits.replaceAll('-', '+').replaceAll('_', '/'))
  const fields = []
  while (fields.length < 3) {
    const end = 2 + 256 * rest.charCodeAt(0) + rest.charCodeAt(1)
    if (!(end <= rest.length)) throw new Error('The login code is incomplete. Copy all of it, without line breaks.')
    fields.push(rest.slice(2, end))
    rest = rest.slice(end)
  }
  return fields[2]
}
