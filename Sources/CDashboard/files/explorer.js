// The tree of znodes. Only the rows that can be seen are elements.

import { follow, hasRole, news, sleep, subtrees } from './api.js'
import { failure, h, render } from './dom.js'
import { Folders } from './folders.js'
import { count, parentPath, size, treeLink } from './format.js'
import { revealLine } from './invisible.js'

/** @param {AbortSignal} signal @param {(path: string) => string | undefined} publicTop */
export function explorer(signal, publicTop) {
  const folders = new Folders(subtrees(), signal)
  const rowHeight = Math.round(2 * parseFloat(getComputedStyle(document.documentElement).fontSize))
  const [list, errors] = [h('div.rows'), h('div')]
  const tree = h('div.explorer', { role: 'tree', tabindex: 0, 'aria-label': 'Znodes', onscroll: update, onkeydown, onwheel: stay, ontouchmove: stay, onpointerdown: stay }, list)
  tree.style.setProperty('--row', `${rowHeight}px`)
  /** The znode that the page shows, and the row on which the keys act. */
  let [selected, active] = ['', '']
  let [mustScroll, isLoading, isStale, mustForget] = [false, false, false, false]

  /** The user's own scrolling counts more than the selection. */
  function stay() {
    mustScroll = false
  }

  /** The rows that can be seen, with a margin, and the number of the first one. */
  function viewport() {
    const { rows } = folders
    const first = Math.max(0, Math.floor(Math.min(tree.scrollTop, rows.length * rowHeight - tree.clientHeight) / rowHeight) - 3)
    return { first, shown: rows.slice(first, first + 6 + Math.ceil(innerHeight / rowHeight)) }
  }

  function draw() {
    const { rows } = folders
    list.style.height = `${rows.length * rowHeight}px`
    const top = mustScroll ? rows.indexOf(active) * rowHeight : -1
    if (top >= 0) {
      tree.scrollTop = Math.min(top, Math.max(tree.scrollTop, top + rowHeight - tree.clientHeight))
      // Folders above the row may still be loading, and would push it out of sight.
      mustScroll = isLoading
    }
    const { first, shown } = viewport()
    list.style.paddingTop = `${first * rowHeight}px`
    render(list, shown.map((path, n) => row(path, `row-${first + n}`)))
    if (shown.includes(active)) tree.setAttribute('aria-activedescendant', `row-${first + shown.indexOf(active)}`)
    else tree.removeAttribute('aria-activedescendant')
  }

  /** @param {string} path @param {string} id */
  function row(path, id) {
    const { name, level } = folders.label(path)
    const { children = 0, bytes = 0, mode = 'persistent', preview = '', note } = folders.details.get(path) ?? {}
    const onclick = (/** @type {any} */ event) => event.target.matches('.twist') ? toggle(path) : choose(path)
    return h(path === active ? 'div.active' : 'div', {
      id, role: 'treeitem', 'data-key': path, title: name, onclick, 'aria-level': level,
      'aria-selected': `${path === selected}`, 'aria-expanded': children > 0 && `${folders.open.has(path)}`,
    },
    h('span.indent', ' '.repeat(2 * Math.min(level - 1, 8))), h('span.twist'), h('span.name', revealLine(name)),
    h('span.preview', preview || (bytes && !note ? size(bytes) : '')),
    publicTop(path) === path && h('span.tag.warning', 'public'),
    mode !== 'persistent' && h('span.tag', mode.replace('persistent-with-', '')), children > 0 && h('span.tag', count(children)))
  }

  /** @param {string} path */
  function toggle(path) {
    active = path
    folders.setOpen(path, !folders.open.has(path))
    update()
  }

  /** @param {string} path */
  function choose(path) {
    if (path === selected) toggle(path)
    location.hash = treeLink(path)
  }

  /** @param {KeyboardEvent} event */
  function onkeydown(event) {
    const { rows } = folders
    const page = Math.floor(tree.clientHeight / rowHeight)
    const move = (/** @type {number} */ step) => active = rows[Math.max(0, Math.min(rows.length - 1, rows.indexOf(active) + step))]
    const hasRows = folders.open.get(active)?.paths.length
    const action = {
      ArrowDown: () => move(1), ArrowUp: () => move(-1), PageDown: () => move(page), PageUp: () => move(-page),
      Home: () => move(-Infinity), End: () => move(Infinity), Enter: () => choose(active),
      ArrowRight: () => hasRows ? move(1) : folders.setOpen(active, true),
      ArrowLeft: () => hasRows || folders.tops.includes(active) ? folders.setOpen(active, false) : active = parentPath(active),
    }[event.key]
    if (!action || event.altKey || event.metaKey) return
    event.preventDefault()
    action()
    mustScroll = true
    update()
  }

  function update() {
    draw()
    load()
  }

  /** Brings everything up to date. A call during the work only asks for another round. */
  async function load() {
    isStale = true
    if (isLoading) return
    for (isLoading = true; isStale && !signal.aborted; await sleep(50)) {
      isStale = false
      if (mustForget) folders.forget()
      mustForget = false
      try {
        if (await folders.applyEvents()) isStale = true
        if (await folders.loadPages()) isStale = true
        await folders.loadDetails(viewport().shown)
        draw()
        render(errors)
      } catch (error) {
        render(errors, failure(error))
        isStale = true
        await sleep(1000, signal)
      }
    }
    isLoading = false
    if (mustScroll) draw()
  }

  for (const top of folders.tops) follow(top, signal, async () => void load(), () => {})
  news.addEventListener('acl', () => { mustForget = true; load() }, { signal })
  addEventListener('resize', update, { signal })
  return {
    element: h('div', errors, tree),
    draw,
    /**
     * Opens the folders down to this znode.
     * @param {string} path
     */
    select(path) {
      [selected, active, mustScroll] = [path, path, true]
      for (let folder = path; hasRole('read', folder); folder = parentPath(folder)) {
        folders.setOpen(folder, true)
        if (folder === '/') break
      }
      update()
    },
  }
}
