// The page of the znodes: the tree on one side, and one znode on the other.

import { follow, hasRole, subtrees } from './api.js'
import { failure, h, render } from './dom.js'
import { explorer } from './explorer.js'
import { treeLink } from './format.js'
import { revealLine } from './invisible.js'
import { outdatedNotice } from './page-head.js'
import { followPublic } from './public.js'
import { searchBox } from './search.js'
import { znodePanel } from './znode.js'

export function showTree(main, signal) {
  const [heading, errors, panel] = [h('h1.crumbs'), h('div'), h('div')]
  const warning = h('div')
  const publicTop = followPublic(signal, markPublic)
  const tree = explorer(signal, publicTop)
  main.append(heading, outdatedNotice(signal), errors, warning, h('div.columns', h('section.card', { 'aria-label': 'Tree' }, searchBox(tree.element, signal), tree.element), panel))
  let shown

  function markPublic() {
    const top = publicTop(shownPath())
    render(warning, top && h('p.notice.warning', `${top} is public. Anybody can read it and the znodes below it, except those that an ACL protects.`))
    tree.draw()
  }

  function show() {
    const path = shownPath()
    shown?.abort()
    shown = new AbortController()
    const ended = AbortSignal.any([signal, shown.signal])
    const znode = znodePanel(path, ended)
    render(heading, crumbs(path))
    panel.replaceChildren(znode.element)
    tree.select(path)
    markPublic()
    follow(path, ended, zxid => znode.load(zxid).then(() => render(errors)), error => render(errors, failure(error)))
  }

  addEventListener('hashchange', show, { signal })
  show()
}

const shownPath = () => pathOf(location.hash.slice('#/tree'.length))

function pathOf(address) {
  try {
    return decodeURIComponent(address).replace(/\/$/, '') || subtrees()[0]
  } catch {
    return address
  }
}

function crumbs(path) {
  const names = path.split('/').filter(Boolean)
  const link = (to, text) => h('a', { href: hasRole('read', to) && treeLink(to) }, revealLine(text))
  return [link('/', names.length ? '/' : '/ (root)'), names.map((name, n) => [n > 0 && '/', link('/' + names.slice(0, n + 1).join('/'), name)])]
}
