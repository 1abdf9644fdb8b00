// The page of one znode: its children on one side, and the znode itself on the other.

import { may, repeat, request, state } from './api.js'
import { ask, button, empty, failure, field, h, render } from './dom.js'
import { childPath, count, escapePath, plural, preview, size, treeLink } from './format.js'
import { znodePanel } from './znode.js'

const pageSize = 100
/** The list shows values up to this size. */
const previewBytes = 512

export function showTree(main, signal, address) {
  const path = pathOf(address)
  const children = childrenPanel(path, signal)
  const znode = znodePanel(path, signal)
  const errors = h('div')
  main.append(crumbs(path), errors, h('div.columns', children.element, znode.element))
  // Reads everything, and again after each change in the subtree.
  repeat(signal, 200, async () => {
    const { zxid: since } = await request('events', { signal, query: { path } })
    await Promise.all([children.load(), znode.load()])
    render(errors)
    // A browser has only six connections to a node, for all its tabs. So each wait is short.
    const query = { path, scope: 'subtree', since, limit: 1, wait: '2s' }
    for (let events = []; !events.length;) ({ events, next: query.since } = (await request('events', { signal, query })).json)
  }, error => render(errors, failure(error)))
}

function pathOf(address) {
  try {
    return decodeURIComponent(address).replace(/(.)\/$/, '$1') || state.user.subtree || '/'
  } catch {
    return address
  }
}

function crumbs(path) {
  const names = path.split('/').filter(Boolean)
  const links = names.map((name, n) => [n > 0 && '/', h('a', { href: treeLink('/' + names.slice(0, n + 1).join('/')) }, name)])
  return h('h1.crumbs', h('a', { href: treeLink('/') }, names.length ? '/' : '/ (root)'), links)
}

function childrenPanel(path, signal) {
  const [heading, list, pager] = [h('h2', 'Children'), h('div'), h('div.pager')]
  /** The cursor of each page up to the present one. */
  let cursors = [null]
  let next = null
  let newestLoad = 0
  const turn = wanted => {
    cursors = wanted
    next = null
    load().catch(error => render(list, failure(error)))
  }
  const filter = h('input', {
    type: 'search', placeholder: 'Names that begin with…', 'aria-label': 'Filter by the beginning of the name',
    oninput: () => turn([null]),
  })

  async function load() {
    const number = ++newestLoad
    let page, values
    try {
      const query = { limit: pageSize, include: 'stat', prefix: filter.value, cursor: cursors.at(-1) }
      page = (await request('children' + escapePath(path), { signal, query })).json
      values = await smallValues(path, page.children, signal)
    } catch (error) {
      if (!(error.status < 500)) throw error
      render(pager)
      return render(list, empty(error.code === 'no-node' ? 'No children.' : error.message))
    }
    if (number !== newestLoad) return
    next = page.next
    render(heading, plural(page.stat.numChildren, 'child', 'children'))
    render(list, page.children.length
      ? h('ul.children', page.children.map(child => item(childPath(path, child.name), child, values)))
      : empty(filter.value ? 'No name begins with this.' : 'No children.'))
    render(pager, (next || cursors.length > 1) && [
      button('Previous', () => cursors.length > 1 && turn(cursors.slice(0, -1)), { 'aria-disabled': `${cursors.length === 1}` }),
      h('span', `Page ${count(cursors.length)}`),
      button('Next', () => next && turn([...cursors, next]), { 'aria-disabled': `${!next}` }),
    ])
  }

  const create = may('write') && button('New znode', () => askToCreate(path))
  return { element: h('section.card', h('header', heading, create), filter, list, pager), load }
}

/** The small values among those of a page, by path. */
async function smallValues(path, children, signal) {
  const operations = children
    .filter(({ stat }) => stat.dataLength > 0 && stat.dataLength <= previewBytes)
    .map(({ name }) => ({ op: 'get', path: childPath(path, name) }))
  if (!operations.length) return new Map()
  const { json } = await request('reads', { method: 'POST', onlyReads: true, body: { operations }, signal })
  return new Map(json.results.map(result => [result.path, preview(result)]))
}

function item(path, { name, stat }, values) {
  return h('li', { 'data-key': name },
    h('a', { href: treeLink(path) },
      h('span.name', name),
      h('span.preview', values.get(path) || (stat.dataLength ? size(stat.dataLength) : '')),
      stat.mode !== 'persistent' && h('span.tag', stat.mode),
      stat.numChildren > 0 && h('span.tag', `${count(stat.numChildren)} ›`)))
}

function askToCreate(parent) {
  ask({
    title: `New znode in ${parent}`,
    content: [
      field('Name', h('input', { name: 'child', required: true, autocomplete: 'off' })),
      field('Value', h('textarea', { name: 'text', rows: 6, spellcheck: 'false' })),
      field('Time to live', h('input', { name: 'ttl', placeholder: 'for ever' }), 'For example 30s, 5m or 7d.'),
      h('label', h('input', { name: 'sequential', type: 'checkbox' }), ' Append a sequence number to the name'),
    ],
    action: 'Create',
    submit: ({ child, text, ttl, sequential }) => request('znodes' + escapePath(parent), {
      method: 'POST', body: text.value,
      query: { name: child.value, ttl: ttl.value, sequential: sequential.checked, parents: true },
    }),
  })
}
