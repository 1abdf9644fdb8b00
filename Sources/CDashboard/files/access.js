// The page of the tokens and certificates that have access.

import { askToAdd, askToReplace, askToRevoke, askToSetRights, askToTakeOver } from './access-dialogs.js'
import { hasRole, repeat, request, state } from './api.js'
import { curlButton } from './curl.js'
import { button, empty, failure, h, render, row, table } from './dom.js'
import { time } from './format.js'
import { clientsCard } from './clients.js'
import { issuersView } from './issuers.js'
import { outdatedNotice, pageTitle } from './page-head.js'

/**
 * @typedef {object} Credential
 * @property {string} name
 * @property {string[]} rights
 * @property {'token' | 'certificate'} kind
 * @property {'ensemble' | 'file'} source
 * @property {number | null} created
 * @property {string | null} [maker]
 * @property {number | null} expires
 * @property {boolean} expired
 */

/** @param {Credential} entry @param {unknown} actions */
const credentialRow = (entry, actions) => row(JSON.stringify(entry),
  h('div', h('strong', entry.name), entry.kind === 'certificate' && [' ', h('span.tag', entry.kind)]),
  entry.rights.map(right => h('div', h('code', right))),
  h('div', entry.created ? time(entry.created) : '–', entry.maker && h('div.muted', `by ${entry.maker}`)),
  [entry.expires ? time(entry.expires) : 'never', entry.expired && [' ', h('span.tag.critical', 'expired')]],
  entry.source === 'file' ? h('span.muted', 'in the tokens file') : actions)

/** @param {{ replicated: boolean, entries: Credential[], public?: string[] }} list @param {() => void} reload */
function accessView({ replicated, entries, public: published = [] }, reload) {
  // The actions concern all credentials of a name, so only its last row has them.
  const lastOfName = new Map(entries.map(entry => [entry.name, entry]))
  const actions = (/** @type {Credential} */ entry) => lastOfName.get(entry.name) === entry && h('div.actions',
    button('Rights', () => askToSetRights(entry, reload), { 'aria-label': `Rights of ${entry.name}` }),
    button('Replace', () => askToReplace(entry, reload), { 'aria-label': `Replace ${entry.name}` }),
    button('Revoke', () => askToRevoke(entry.name, reload), { 'aria-label': `Revoke ${entry.name}`, class: 'risky' }))
  return [
    h('header', h('h2', 'Tokens and certificates'), h('div.actions',
      (!replicated || entries.some(entry => entry.source === 'file'))
        && button(replicated ? 'Take over the tokens file' : 'Turn on replicated access', () => askToTakeOver(replicated, reload)),
      replicated && button('New token', () => askToAdd(reload), { class: 'primary' }),
      curlButton(() => '/v1/access'))),
    h('p.muted', replicated
      ? 'The ensemble keeps its tokens, so they work at every node.'
      : 'Each node reads its own tokens file. With replicated access, the ensemble keeps the tokens, and you can add and revoke them here.',
    ' Each node also accepts its own admin-token.'),
    published.length > 0 && h('p.notice.warning', `Anybody can read ${published.join(' and ')}.`),
    entries.length ? table(['Name', 'Rights', 'Created', 'Expires', h('span.hidden', 'Actions')], entries.map(entry => credentialRow(entry, actions(entry)))) : empty('There are no tokens yet.'),
  ]
}

/** @param {HTMLElement} main @param {AbortSignal} signal */
export function showAccess(main, signal) {
  main.append(pageTitle('Access', 'Who may use the ensemble, and who does.'))
  if (!hasRole('admin')) return main.append(empty('Sign in as an administrator to see who has access.'))
  const [errors, card] = [h('div'), h('section.card', empty('Loading…'))]
  const issuers = h('section.card', { hidden: true })
  main.append(outdatedNotice(signal), errors, card, issuers, clientsCard(signal))
  const onError = (/** @type {Error} */ error) => render(errors, failure(error))
  let shown = ''

  async function load() {
    // Each request with a revoked token would count as a guess.
    if (!state.isConnected) return
    const { json, text } = await request('access', { signal })
    render(errors)
    if (text === shown) return
    const reload = () => load().catch(onError)
    render(card, accessView(json, reload))
    render(issuers, issuersView(json, reload))
    issuers.hidden = !json.issuers?.length
    shown = text
  }

  repeat(signal, 3000, load, onError)
}
