// Signing in with an issuer, the signed-in person's claims, and the issuers and rules of the page Access.

import { hasRole, ownPassword, ownToken, request, signIn, state, urls } from './api.js'
import { obtainToken } from './code-flow.js'
import { ask, button, empty, facts, failure, h, render, row, table } from './dom.js'
import { loginCode } from './login-code.js'

/**
 * Adds the button "Sign in with …" to the dialog, if the ensemble has such an issuer.
 * @param {HTMLDialogElement} dialog
 * @param {() => boolean} isKept
 */
export async function offerIssuer(dialog, isKept) {
  // Without this answer, the dialog still takes a token.
  const answer = await request('sign-in', { node: state.node, bearer: null, pair: null }).catch(() => null)
  const issuer = answer?.json.issuers[0]
  if (!issuer) return
  const errors = h('div')
  let attempt = new AbortController()
  dialog.addEventListener('close', () => attempt.abort())

  async function onclick() {
    // The page cannot tell whether the user has closed the earlier window.
    attempt.abort()
    attempt = new AbortController()
    const { signal } = attempt
    render(errors)
    try {
      await signIn(await obtainToken(issuer, signal), ownPassword(), isKept())
      dialog.close()
    } catch (error) {
      if (!signal.aborted) render(errors, failure(/** @type {any} */ (error)))
    }
  }

  dialog.querySelector('h2')?.after(h('div', h('button.primary', { type: 'button', onclick }, `Sign in with ${issuer.name}`), errors))
}

async function copyLogin() {
  const authority = await request('cluster/ca', {}).catch(error => {
    if (error.code !== 'not-managed') throw error
  })
  // This page's own address may have a certificate of another CA.
  const members = state.cluster.members.flatMap((/** @type {any} */ member) => member.addresses.url ?? [])
  const code = await loginCode(state.cluster.id ?? 'aviary', authority ? members : [...urls.values()], ownToken(), authority?.text ?? '')
  await navigator.clipboard.writeText(`aviary login ${code}`)
}

export function showIdentity() {
  const { name, rules, claims } = state.user
  ask(/** @type {any} */ ({
    title: name,
    content: [
      h('p', `Your rights come from these rules: ${rules.join(', ')}. A login for the command aviary works until your token expires.`),
      facts(Object.entries(claims).map(([claim, value]) => [claim, h('code', JSON.stringify(value))])),
    ],
    action: 'Copy aviary login',
    submit: copyLogin,
  }))
}

/**
 * @typedef {{ name: string, url: string, audience: string, signIn: boolean, source: string, keys: object[] }} Issuer
 * @typedef {{ name: string, issuer: string, claims: Record<string, string>, rights: string[] }} Rule
 */

/** @param {Rule} rule @param {() => void} reload */
const askToRemove = ({ name }, reload) => ask({
  title: `Revoke ${name}?`,
  content: [
    h('p', 'All tokens that match this rule lose its rights.'),
    state.user.rules?.includes(name) && h('p.notice.critical', 'Your own rights come from this rule, so this may lock you out.'),
  ],
  action: 'Revoke',
  isDangerous: true,
  submit: () => request('access/' + encodeURIComponent(name), { method: 'DELETE' }).then(reload),
})

/** @param {{ issuers?: Issuer[], rules?: Rule[], warnings?: string[] }} list @param {() => void} reload */
export function issuersView({ issuers = [], rules = [], warnings = [] }, reload) {
  if (!issuers.length) return null
  const lines = (/** @type {string[]} */ texts) => texts.map(text => h('div', h('code', text)))
  return [
    h('header', h('h2', 'Issuers and rules')),
    ...warnings.map(warning => h('p.notice.warning', warning)),
    table(['Issuer', 'URL', 'Audience', 'Keys'], issuers.map(issuer => row(JSON.stringify(issuer),
      h('div', h('strong', issuer.name), issuer.signIn && [' ', h('span.tag', 'sign-in')]),
      h('code', issuer.url), h('code', issuer.audience), `${issuer.keys.length} (${issuer.source})`))),
    rules.length
      ? table(['Rule', 'Rights', 'Issuer', 'Claims', h('span.hidden', 'Actions')], rules.map(rule => row(JSON.stringify(rule),
        h('strong', rule.name), lines(rule.rights), rule.issuer, lines(Object.entries(rule.claims).map(claim => claim.join('='))),
        hasRole('admin') && h('div.actions', button('Revoke', () => askToRemove(rule, reload), { 'aria-label': `Revoke ${rule.name}`, class: 'risky' })))))
      : empty('There are no rules yet, so these issuers’ tokens have no rights.'),
  ]
}
