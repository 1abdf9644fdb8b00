// The fields for the entries of an ACL.

import { digestOf, isDigest } from './digest.js'
import { button, field, h } from './dom.js'

/** @typedef {{ scheme: string, id: string, perms: string[] }} Entry */

export const permissions = ['read', 'write', 'create', 'delete', 'admin']

/** An example of an identity, for each scheme. */
const examples = new Map([
  ['world', 'anyone'], ['right', 'read:/app/secrets'], ['digest', 'alice'], ['ip', '10.0.0.0/8'], ['x509', 'CN=billing'], ['sasl', 'alice@EXAMPLE.COM'], ['auth', 'empty: yourself'],
])

/**
 * Never returns a password. `identity` is a user, `user:hash` or `user:password`.
 * @param {string} identity
 * @param {string} password
 */
function hashed(identity, password) {
  const [user] = identity.split(':')
  if (user && password) return digestOf(`${user}:${password}`)
  if (!/^[^:]+:./.test(identity)) throw new Error('An entry with the scheme digest needs a user and a password.')
  return isDigest(identity) ? identity : digestOf(identity)
}

/** @param {Entry} entry @param {() => void} remove @returns {HTMLFieldSetElement} */
function entryFields({ scheme, id, perms }, remove) {
  const schemes = h('select', { name: 'scheme', onchange },
    [...new Set([...examples.keys(), scheme])].map(name => h('option', { selected: name === scheme }, name)))
  const identity = h('input', { name: 'identity', value: id, autocomplete: 'off' })
  const password = field('Password', h('input', { name: 'password', type: 'password', autocomplete: 'new-password', placeholder: scheme === 'digest' && 'unchanged' }))

  function showScheme() {
    identity.placeholder = examples.get(schemes.value) ?? ''
    password.hidden = schemes.value !== 'digest'
  }

  function onchange() {
    if (schemes.value === 'world') identity.value = 'anyone'
    else if (identity.value === 'anyone') identity.value = ''
    showScheme()
  }

  showScheme()
  return h('fieldset', h('legend', 'Entry'), h('div.filters', field('Scheme', schemes), field('Identity', identity), password),
    permissions.map(name => h('label', h('input', { type: 'checkbox', name, checked: perms.includes(name) }), ' ', name)),
    button('Remove', remove))
}

/** @param {Entry[]} acl @returns {{ content: unknown[], read: () => Entry[] }} */
export function aclFields(acl, onChange = () => {}) {
  const entries = h('div', { oninput: onChange })
  const add = (/** @type {Entry} */ entry) => {
    const fields = entryFields(entry, () => { fields.remove(); onChange() })
    entries.append(fields)
  }
  acl.forEach(add)
  return {
    content: [
      h('p', 'An ACL protects only this znode, not its children; aviary protect does a whole subtree. The scheme digest takes a user and a password, of which only the hash is sent.'),
      entries, button('Add an entry', () => { add({ scheme: 'ip', id: '', perms: ['read'] }); onChange() }),
    ],
    read: () => [...entries.children].map(({ elements }) => {
      const [scheme, id, password] = ['scheme', 'identity', 'password'].map(name => elements[name].value)
      const isUnchanged = !password && acl.some(entry => entry.scheme === scheme && entry.id === id)
      return { scheme, id: scheme === 'digest' && !isUnchanged ? hashed(id, password) : id, perms: permissions.filter(name => elements[name].checked) }
    }),
  }
}
