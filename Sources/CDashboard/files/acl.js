// The fields for the entries of an ACL.

import { button, field, h } from './dom.js'

/** @typedef {{ scheme: string, id: string, perms: string[] }} Entry */

const permissions = ['read', 'write', 'create', 'delete', 'admin']

/** @param {Entry[]} acl @returns {{ content: unknown[], read: () => Entry[] }} */
export function aclFields(acl) {
  const entries = h('div')
  const add = (/** @type {Entry} */ { scheme, id, perms }) => {
    /** @type {HTMLElement} */
    const entry = h('fieldset', h('legend', 'Entry'),
      field('Scheme', h('input', { name: 'scheme', value: scheme, required: true })),
      field('Identity', h('input', { name: 'identity', value: id })),
      permissions.map(name => h('label', h('input', { type: 'checkbox', name, checked: perms.includes(name) }), ' ', name)),
      button('Remove', () => entry.remove()))
    entries.append(entry)
  }
  acl.forEach(add)
  return {
    content: [
      h('p', 'The schemes are world (anyone), ip (10.0.0.0/8), x509 (CN=name) and digest (user:hash). Children do not inherit an ACL.'),
      entries, button('Add an entry', () => add({ scheme: 'ip', id: '', perms: ['read'] })),
    ],
    read: () => [...entries.children].map(({ elements }) => ({
      scheme: elements.scheme.value, id: elements.identity.value, perms: permissions.filter(name => elements[name].checked),
    })),
  }
}
