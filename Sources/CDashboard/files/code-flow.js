// OpenID Connect's code flow with PKCE. It runs in a second window, so unsaved edits stay.

import { base64URL, digest } from './login-code.js'

/**
 * @typedef {object} Issuer An entry of /v1/sign-in.
 * @property {string} name
 * @property {string} url
 * @property {string} clientId
 * @property {string} authorizationEndpoint
 * @property {string} tokenEndpoint
 * @property {string} scope
 */

const randomText = () => base64URL([...crypto.getRandomValues(new Uint8Array(32))])

/** @param {URLSearchParams} answer @param {Issuer} issuer */
export function codeIn(answer, issuer) {
  if ((answer.get('iss') ?? issuer.url) !== issuer.url) throw new Error('Another issuer has answered.')
  const code = answer.get('code')
  if (!code) throw new Error(`${issuer.name} refuses the sign-in: ${answer.get('error_description') || answer.get('error')}`)
  return code
}

/**
 * The node checks everything else of the ID token.
 * @param {{ id_token?: string, error?: string, error_description?: string }} answer
 * @param {string} nonce
 */
export function idTokenIn({ id_token: token, error, error_description: description }, nonce) {
  if (!token) throw new Error(`The issuer has sent no ID token (${description || error || 'no reason'}). Aviary must be a public client, without a secret.`)
  const claims = JSON.parse(atob(token.split('.')[1].replaceAll('-', '+').replaceAll('_', '/')))
  if (claims.nonce !== nonce) throw new Error('The ID token belongs to another sign-in (nonce).')
  return token
}

/** @param {string} state @param {AbortSignal} signal @returns {Promise<URLSearchParams>} */
const answerWith = (state, signal) => new Promise((resolve, reject) => {
  const channel = new BroadcastChannel('sign-in')
  signal.addEventListener('abort', () => {
    channel.close()
    reject(signal.reason)
  })
  channel.onmessage = ({ data }) => {
    const answer = new URLSearchParams(data)
    if (answer.get('state') !== state) return
    channel.postMessage('received')
    channel.close()
    resolve(answer)
  }
})

/**
 * Lets the user sign in at the issuer. To be called in a click, because it opens a window.
 * @param {Issuer} issuer
 * @param {AbortSignal} signal
 */
export async function obtainToken(issuer, signal) {
  if (!isSecureContext) throw new Error('This sign-in needs the dashboard with HTTPS.')
  const popup = open('', '_blank', 'popup,width=520,height=700')
  if (!popup) throw new Error('Allow pop-ups for this page, and try again.')
  popup.opener = null
  const state = randomText()
  const nonce = randomText()
  const verifier = randomText()
  const client = { client_id: issuer.clientId, redirect_uri: new URL('signed-in', location.href).href }
  const challenge = base64URL(await digest([...new TextEncoder().encode(verifier)]))
  const question = { ...client, response_type: 'code', scope: issuer.scope, state, nonce, code_challenge: challenge, code_challenge_method: 'S256' }
  const address = new URL(issuer.authorizationEndpoint)
  for (const [name, value] of Object.entries(question)) address.searchParams.set(name, value)
  popup.location.href = address.href
  const code = codeIn(await answerWith(state, signal), issuer)
  const body = new URLSearchParams({ ...client, grant_type: 'authorization_code', code, code_verifier: verifier })
  const answer = await fetch(issuer.tokenEndpoint, { method: 'POST', body, credentials: 'omit', redirect: 'error', signal })
    .then(response => response.json())
    .catch(() => { throw new Error(`This page cannot call ${issuer.tokenEndpoint}. The issuer must allow the origin ${location.origin} (CORS). If the issuer is new here, reload the page.`) })
  return idTokenIn(answer, nonce)
}
