// Finds znodes by name, and shows the sizes of subtrees.

import { request, sleep, subtrees } from './api.js'
import { empty, failure, h, pathLink, render, row, table } from './dom.js'
import { childPath, count, escapePath, plural, size } from './format.js'

const mostMatches = 200

/**
 * The matches replace `tree` while there is a text.
 * @param {HTMLElement} tree
 * @param {AbortSignal} pageSignal
 */
export function searchBox(tree, pageSignal) {
  const results = h('div.matches')
  const input = h('input', { type: 'search', placeholder: 'Search names…', 'aria-label': 'Search names', maxlength: 256, oninput })
  let running = new AbortController()
  pageSignal.addEventListener('abort', () => running.abort())

  function oninput() {
    running.abort()
    const { signal } = running = new AbortController()
    tree.hidden = Boolean(input.value)
    render(results, input.value ? empty('Searching…') : null)
    if (!input.value) return dispatchEvent(new Event('resize'))
    search(input.value, signal).then(view => render(results, view), error => signal.aborted || render(results, failure(error)))
  }

  return [input, results]
}

/** @param {string} name @param {AbortSignal} signal */
async function search(name, signal) {
  await sleep(200, signal)
  /** @type {string[]} */
  const paths = []
  for (const top of subtrees()) {
    for (let cursor = ''; cursor != null && paths.length <= mostMatches;) {
      const answer = await request('search' + escapePath(top), { signal, query: { name, cursor, limit: mostMatches + 1 } })
        .catch(error => error.code === 'no-node' ? null : Promise.reject(error))
      paths.push(...answer?.json.paths ?? [])
      cursor = answer?.json.next
    }
  }
  // A deleted znode can be reached only by its path.
  if (/^\/[^/]/.test(name)) paths.push(name)
  if (!paths.length) return empty('No name contains this.')
  return [paths.slice(0, mostMatches).map(path => pathLink(path)), paths.length > mostMatches && h('p.muted', 'There are more. Type more of the name.')]
}

/** @param {{ path: string, znodes: number, bytes: number, hidden: number, children: any[] }} sizes */
export const sizesView = ({ path, znodes, bytes, hidden, children }) => [
  h('p', `${plural(znodes, 'znode')}, with ${size(bytes)} of values.`, hidden > 0 && ' ACLs hide more.'),
  children.length > 0 && table(['Largest children', 'Znodes', 'Values', 'Share'], children.map(child => row(
    child.name, pathLink(childPath(path, child.name), child.name), count(child.znodes), size(child.bytes),
    h('progress', { value: child.bytes, max: bytes || 1, 'aria-label': 'Share' })))),
]
