// Reads and writes the codes for `aviary login`.

/** @param {number[]} bytes */
export const base64URL = bytes => btoa(String.fromCharCode(...bytes)).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')

/** @param {number[]} bytes */
export const digest = async bytes => [...new Uint8Array(await crypto.subtle.digest('SHA-256', new Uint8Array(bytes)))]

/** @param {string} ensemble @param {string[]} nodes @param {string} token @param {string} authorities As PEM. */
export async function loginCode(ensemble, nodes, token, authorities) {
  const certificates = [...authorities.matchAll(/BEGIN CERTIFICATE-----([^-]+)/g)].map(match => atob(match[1]))
  const body = [ensemble, nodes.join(','), token, ...certificates]
    .flatMap(field => [field.length >> 8, field.length & 255, ...Array.from(field, byte => byte.charCodeAt(0))])
  return 'avylogin_' + base64URL([...body, ...(await digest(body)).slice(0, 3)])
}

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
