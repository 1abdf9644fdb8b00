// The bar at the top, signing in, and the choice of the page.

import { showAccess } from './access.js'
import { connect, hasRole, news, signIn, signOut, state } from './api.js'
import { ask, empty, field, h } from './dom.js'
import { showEnsemble } from './ensemble.js'
import { showHelp } from './help.js'
import { offerIssuer, showIdentity } from './issuers.js'
import { showLive } from './live.js'
import { checkProxy } from './proxy-check.js'
import { showRecovery } from './recovery.js'
import { showReference } from './reference.js'
import { showServices } from './services.js'
import { showTree } from './tree.js'
import { verdictOf } from './verdict.js'
import { tokenIn } from './login-code.js'

/** Each page gets its element, a signal that ends it, and the rest of the address. */
const pages = { ensemble: showEnsemble, tree: showTree, services: showServices, live: showLive, access: showAccess, recovery: showRecovery, api: showReference, help: showHelp }

const waitingForNode = 'Connecting… A node that has had no leader since its start cannot check the ensemble’s tokens. Its admin-token always works. So do “sudo aviary status” and “sudo aviary recovery” on its machine.'

const main = document.querySelector('main')
const account = document.getElementById('account')
const identity = h('button', { type: 'button', hidden: true, onclick: showIdentity }, 'Identity')
account.before(identity)
let page = new AbortController()
/** What the page was made for. It is made again when this changes. */
let shown = null

function route() {
  const [, wanted, rest = ''] = location.hash.match(/^#\/(\w+)(\/.*)?$/) ?? []
  const name = Object.hasOwn(pages, wanted) ? wanted : 'ensemble'
  // The tree follows the address by itself, and keeps its open folders.
  // So does the manual, which is the same for all users.
  const key = name === 'help' ? name : JSON.stringify([name, name === 'tree' || rest, state.user.role, state.user.subtrees, state.isSignedIn, !state.cluster])
  if (key === shown) return
  shown = key
  page.abort()
  page = new AbortController()
  for (const link of document.querySelectorAll('.bar nav a')) {
    link.ariaCurrent = link.hash.startsWith('#/' + name) ? 'page' : null
  }
  const hadFocus = main.contains(document.activeElement)
  main.className = name
  main.replaceChildren()
  if (state.cluster || name === 'help') pages[name](main, page.signal, rest)
  else main.append(h('h1.hidden', 'Aviary'), empty(state.isSignedIn ? waitingForNode : hasRole('read') ? 'Connecting…' : 'Sign in to see this ensemble.'))
  if (hadFocus) main.focus({ preventScroll: true })
}

function showBar() {
  const { cluster, isConnected, nodeID, user, isSignedIn } = state
  const { tone, label } = verdictOf(state)
  const [level, text] =
    !isConnected && !cluster && !isSignedIn && !hasRole('read') ? ['warning', 'Not signed in']
    : [tone, isConnected ? `${label} · via node ${nodeID}` : label]
  const pill = document.getElementById('connection')
  pill.className = `pill ${level}`
  if (pill.textContent !== text) pill.textContent = text
  const name = document.getElementById('name')
  // Without a chosen name, the id is the ensemble's random one, which tells a person nothing.
  const chosenName = cluster?.id !== cluster?.name && cluster.id || ''
  name.hidden = !chosenName
  name.textContent = chosenName
  const title = chosenName ? `${chosenName} · Aviary` : 'Aviary'
  document.title = level === 'good' ? title : `${title}: ${text}`
  document.body.classList.toggle('stale', !isConnected && !!cluster)
  document.getElementById('access').hidden = !hasRole('admin')
  identity.hidden = !user.issuer
  // Signing out would not take the proxy's login away.
  account.textContent = isSignedIn ? `Sign out ${user.name ?? ''}` : state.isProxied && user.name ? `${user.name}, through the proxy` : 'Sign in'
}

/** The dialog that a node's refusal has opened. It closes when another node accepts the token. */
let refusalDialog = null

function askForToken(refusal) {
  // A JWT expires at any moment, also while the user fills in another dialog.
  if (document.querySelector(state.user.issuer ? 'dialog[open][aria-label="Sign in"]' : 'dialog[open]')) return
  const isOpen = !refusal && !state.isSignedIn && hasRole('write')
  const hint = isOpen
    ? 'This node lets you make changes without a token, so you can leave this empty.'
    : ['Ask an administrator for a token. An administrator makes one with ', h('code', 'aviary access add NAME admin'), ', or with a right such as ', h('code', 'owner:/app'),
      '. It works at every node and behind a balancer. The file admin-token in a node’s data directory works only at that node, but also without a leader.']
  const dialog = ask({
    title: 'Sign in',
    content: [
      refusal && h('p', refusal),
      field('Token or login code', h('input', { name: 'token', type: 'password', autocomplete: 'off', required: !isOpen }), hint),
      h('details', h('summary', 'Add a password for protected znodes'), h('div.filters',
        field('User', h('input', { name: 'user', autocomplete: 'off' })),
        field('Password', h('input', { name: 'password', type: 'password', autocomplete: 'off' })))),
      h('div', h('label', h('input', { name: 'keep', type: 'checkbox' }), ' Keep me signed in for this tab'),
        h('p', h('small', 'Otherwise, reloading the page signs you out.'))),
    ],
    action: 'Sign in',
    submit({ token, user, password, keep }) {
      if (!user.value !== !password.value) throw new Error('Enter both the user and the password, or neither.')
      return signIn(tokenIn(token.value.trim()) || null, user.value ? `${user.value}:${password.value}` : null, keep.checked)
    },
  })
  offerIssuer(dialog, () => dialog.querySelector('[name=keep]').checked)
  if (refusal) refusalDialog = dialog
}

const root = document.documentElement
root.dataset.theme = localStorage.getItem('theme') ?? ''
document.getElementById('theme').addEventListener('click', () => {
  const isDark = root.dataset.theme ? root.dataset.theme === 'dark' : matchMedia('(prefers-color-scheme: dark)').matches
  root.dataset.theme = isDark ? 'light' : 'dark'
  localStorage.setItem('theme', root.dataset.theme)
})
account.addEventListener('click', () => state.isSignedIn ? signOut() : askForToken())
addEventListener('hashchange', route)
news.addEventListener('change', () => {
  if (state.isConnected) refusalDialog?.close()
  showBar()
  route()
})
news.addEventListener('refused', event => {
  showBar()
  route()
  if (event.detail || shown !== 'help') askForToken(event.detail)
})
checkProxy(main)
connect()
