// Keeps protected values off the screen until a click.

import { button, h } from './dom.js'

/** @param {import('./acl.js').Entry[]} acl */
export const protects = acl => !acl.some(({ scheme, perms }) => scheme === 'world' && perms.includes('read'))

/** @param {string} path @param {() => void} reveal */
export const maskButton = (path, reveal) =>
  button('•••••• Show', reveal, { class: 'mask', 'aria-label': `Show the protected value of ${path}` })

/**
 * For a view that is not drawn again.
 * @param {{ path: string, protected?: boolean }} subject
 * @param {HTMLElement} view
 * @returns {HTMLElement}
 */
export function maskedIfProtected(subject, view) {
  if (!subject.protected) return view
  const place = h('div', { 'data-key': 'mask ' + subject.path })
  place.append(maskButton(subject.path, () => place.replaceChildren(view)))
  return place
}

/**
 * Says which rights open a protected znode.
 * @param {import('./acl.js').Entry[]} acl
 */
export function protectionNotice(acl) {
  if (!protects(acl)) return null
  const sentence = (/** @type {string} */ permission, /** @type {string} */ start) => {
    const rights = acl.filter(({ scheme, perms }) => scheme === 'right' && perms.includes(permission)).map(({ id }) => id)
    // The right to write a subtree includes the right to read it.
    const lowest = rights.filter(id => id.startsWith('read:') || !rights.includes(id.replace(/^\w+/, 'read')))
    return lowest.length > 0 && [` ${start} needs the right `, lowest.map((id, index) => [index ? ' or ' : '', h('code', id)]), '.']
  }
  const sentences = [sentence('read', 'Reading'), sentence('write', 'Writing')].filter(Boolean)
  return h('p.muted', h('span.tag', 'protected'), sentences.length ? sentences : ' Its ACL says who can read it.')
}
