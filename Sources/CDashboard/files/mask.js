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
