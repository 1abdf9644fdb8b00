// "Copy as curl".

import { hasToken, ownPassword, state } from './api.js'
import { ask, button, h } from './dom.js'

/** @param {string} text */
const quoted = text => `'${text.replace(/'/g, "'\\''")}'`

/** @param {() => string} target Gives the path and the query. @param {string[]} options Words for curl. */
export const curlButton = (target, ...options) => button('Copy as curl', async () => {
  const words = options.map(word => /^[\w-]+$/.test(word) ? word : quoted(word))
  const token = hasToken() ? ['-H "Authorization: Bearer $AVIARY_TOKEN"'] : []
  const password = ownPassword() ? ['-H "Aviary-Auth: digest $AVIARY_USER"'] : []
  const command = ['curl -s', ...words, ...token, ...password, quoted(state.node + target())].join(' ')
  // A page without TLS has no clipboard.
  const isCopied = await navigator.clipboard?.writeText(command).then(() => true, () => false)
  const text = h('pre.value', command)
  ask({
    title: isCopied ? 'Copied' : 'Copy this command',
    content: [text, state.node.startsWith('https') && h('p.muted', 'For a private CA, add --cacert ca.pem.')],
  })
  if (!isCopied) getSelection()?.selectAllChildren(text)
}, { class: 'curl' })
