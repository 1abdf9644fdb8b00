// Finds znodes by path or value, and shows the sizes of subtrees.

import { readZnodes, request, sleep, subtrees } from './api.js'
import { empty, failure, h, pathLink, render, row, table } from './dom.js'
import { childPath, count, escapePath, parentPath, plural, size } from './format.js'

const mostMatches = 200

/**
 * The matches replace `tree` while there is a text.
 * @param {HTMLElement} tree
 * @param {AbortSignal} pageSignal
 */
export function searchBox(tree, pageSignal) {
  const results = h('div.matches')
  const input = h('input', { type: 'search', placeholder: 'Search…', 'aria-label': 'Search', maxlength: 256, oninput })
  const place = h('select', { 'aria-label': 'Search in', oninput }, h('option', { value: 'path' }, 'in paths'), h('option', { value: 'value' }, 'in values'))
  let running = new AbortController()
  pageSignal.addEventListener('abort', () => running.abort())

  function oninput() {
    running.abort()
    const { signal } = running = new AbortController()
    tree.hidden = Boolean(input.value)
    render(results, input.value ? empty('Searching…') : null)
    if (!input.value) return dispatchEvent(new Event('resize'))
    search(input.value, place.value, signal).then(view => render(results, view), error => signal.aborted || render(results, failure(error)))
  }

  return [h('div.search', input, place), results]
}

/**
 * Yields pages of the paths whose last name or value matches.
 * @param {{ name: string, value?: string }} wanted
 * @param {AbortSignal} signal
 * @param {Map<string, string>} [labels] Gets the real names of escaped keys.
 * @returns {AsyncGenerator<string[]>}
 */
async function * pathsWith(wanted, signal, labels) {
  for (const top of subtrees()) {
    for (let cursor = ''; cursor != null;) {
      const answer = await request('search' + escapePath(top), { signal, query: { ...wanted, cursor } })
        .catch(error => error.code === 'no-node' ? null : Promise.reject(error))
      for (const [n, key] of answer?.json.keys?.entries() ?? []) {
        const path = answer.json.paths[n]
        if (key != null) labels?.set(path, childPath(parentPath(path), JSON.stringify(key)))
      }
      yield answer?.json.paths ?? []
      cursor = answer?.json.next
    }
  }
}

/**
 * @param {string} text
 * @param {AbortSignal} signal
 * @returns {Promise<unknown[]>}
 */
async function searchPaths(text, signal) {
  /** @type {string[]} */
  const paths = []
  const labels = new Map()
  for await (const page of pathsWith({ name: text }, signal, labels)) {
    if (paths.push(...page) > mostMatches) break
  }
  // A deleted znode can be reached only by its path.
  if (/^(\/[^/*]+)+$/.test(text) && !paths.includes(text)) paths.push(text)
  return paths.map(path => pathLink(path, labels.get(path)))
}

/** @param {string} text @param {AbortSignal} signal @returns {Promise<unknown[]>} */
async function searchValues(text, signal) {
  /** @type {string[]} */
  const paths = []
  for await (const page of pathsWith({ name: '*', value: text }, signal)) {
    if (paths.push(...page) > mostMatches) break
  }
  const znodes = await readZnodes(paths.slice(0, mostMatches + 1), { signal })
  return znodes.map(({ path, text: value = '', protected: isProtected }) => {
    const start = value.toLowerCase().indexOf(text.toLowerCase())
    return [pathLink(path), h('div.preview', isProtected ? '••••••' : [start > 20 && '…', value.slice(Math.max(0, start - 20), start + 200)])]
  })
}

/** @param {string} text @param {string} place @param {AbortSignal} signal */
async function search(text, place, signal) {
  await sleep(200, signal)
  const matches = await (place === 'value' ? searchValues : searchPaths)(text, signal)
  return [
    matches.length ? matches.slice(0, mostMatches) : empty(`No ${place} contains this.`),
    matches.length > mostMatches && h('p.muted', `There are more. Type more of the ${place}.`),
  ]
}

/**
 * @param {{ path: string, znodes: number, bytes: number, hidden: number, children: any[],
 *   otherChildren?: number, otherZnodes?: number, otherBytes?: number }} sizes
 */
export const sizesView = ({ path, znodes, bytes, hidden, children, otherChildren = 0, otherZnodes = 0, otherBytes = 0 }) => [
  h('p', `${plural(znodes, 'znode')}, with ${size(bytes)} of values.`, hidden > 0 && ' ACLs hide more.'),
  children.length > 0 && table(['Largest children', 'Znodes', 'Values', 'Share'], children.map(child => row(
    child.name, pathLink(childPath(path, child.name), child.name), count(child.znodes), size(child.bytes),
    h('progress', { value: child.bytes, max: bytes || 1, 'aria-label': 'Share' })))),
  otherChildren > 0 && h('p.muted',
    `Not listed: ${plural(otherChildren, 'child', 'children')}, with ${plural(otherZnodes, 'znode')} and ${size(otherBytes)}.`),
]
