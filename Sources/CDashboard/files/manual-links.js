// Where the links of the manual lead. A page is known by its path in the repository.

import { anchorOf } from './markdown.js'

/** @typedef {{ path: string, anchor: string }} Place */

export const indexPath = 'docs/README.md'

/** @param {string} path */
export const addressOf = (path, anchor = '') => `#/help/${path}${anchor && '#' + anchor}`

/** @param {string} address such as `#/help/docs/guides/locks.md#fencing` @returns {Place} */
export function placeAt(address) {
  const [name, anchor = ''] = address.replace(/^#\/help\/?/, '').split('#').map(decoded)
  return { path: name || indexPath, anchor }
}

/** @param {string} target of a relative link @param {string} from the path of its page @returns {Place} */
export function resolveLink(target, from) {
  const { pathname, hash } = new URL(target, `file:///${from}`)
  return { path: decoded(pathname.slice(1)), anchor: decoded(hash.slice(1)) }
}

/** @param {string} text */
function decoded(text) {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}

/** A page in a message: `PATH`, `PATH#anchor`, `PATH, "Heading"` or `"Heading" in PATH`. The internals are not embedded. */
const mention = /(?:"[^"`]+" in )?docs\/(?!internals\/)[\w/-]+\.md(?:#[\w-]+|, "[^"]+")?/

/**
 * Splits a node's advice into text, commands and links.
 * @param {string} text
 * @returns {(string | { code: string } | { label: string, href: string })[]}
 */
export const parseAdvice = text => text.split(new RegExp(`(${mention.source}|dashboard, Recovery|\`[^\`]+\`)`)).map((part, n) => {
  if (n % 2 === 0) return part
  if (part.startsWith('`')) return { code: part.slice(1, -1) }
  if (part === 'dashboard, Recovery') return { label: 'Recovery', href: '#/recovery' }
  const [, heading = ''] = part.match(/"(.+)"/) ?? []
  const [, path, name, anchor = anchorOf(heading)] = part.match(/(docs\/(?:[\w-]+\/)*([\w-]+)\.md)(?:#(.+))?/) ?? []
  return { label: `${heading && `“${heading}” in `}the manual’s page on ${name}`, href: addressOf(path, anchor) }
})
