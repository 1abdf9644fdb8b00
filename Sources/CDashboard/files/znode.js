// The panel of one znode: its value, its ACL, its history and its size.

import { editACL } from './acl-editor.js'
import { hasRole, maySeeHistory, news, request, state } from './api.js'
import { contentsView } from './contents.js'
import { curlButton } from './curl.js'
import { askToDelete } from './deletion.js'
import { button, empty, facts, failure, h, render, row, table } from './dom.js'
import { editDocument, editValue } from './editor.js'
import { bytesOf, count, duration, escapePath, hexDump, indentJSON, size, time } from './format.js'
import { historyView } from './history.js'
import { noteIn } from './notes.js'
import { quotaReader, quotaView } from './quota.js'
import { sizesView } from './search.js'
import { askToCopy, askToCreate, askToDownload, askToUpload } from './transfer.js'
import { compareVersions } from './versions.js'
import { maskButton, protectionNotice, protects } from './mask.js'
import { buttonsWithMenu } from './menu.js'

/** A longer value is cut, because a browser takes long to show it. */
const mostShownBytes = 64 << 10

export function znodePanel(path, signal) {
  const [header, tools, content] = [h('header'), h('div.tools'), h('div')]
  const history = historyView(path, signal)
  const contents = contentsView(path, signal)
  const [limits, readQuota] = [h('div'), quotaReader(path, signal)]
  let [tab, format] = ['Value', null]
  /** The last answers. Each is null, or has `json` and `tag`, or is an error. */
  let [znode, acl, sizes] = [null, null, null]
  let newestLoad = 0
  let isRevealed = false
  const withMenu = buttonsWithMenu(draw, signal)

  const read = (resource, options) => request(resource + escapePath(path), { signal, ...options }).catch(error => {
    if (error.status < 500) return error
    throw error
  })

  /** Behind a balancer, the node that answers may not have the change at `zxid` yet. */
  async function load(zxid) {
    const number = ++newestLoad
    const headers = { 'Aviary-Min-Zxid': zxid || null }
    const answers = await Promise.all([
      read('znodes', { headers }), read('acl', { headers }),
      // The node visits each znode for this, so it is not repeated after each change.
      tab === 'Size' ? sizes ?? read('sizes', { patience: 60_000 }) : null, tab === 'History' && history.load(),
    ])
    const children = answers[0].json?.stat.numChildren
    const loaded = tab === 'Value' && await contents.read(children, headers)
    const quota = ['Value', 'Size'].includes(tab) && await readQuota(headers)
    if (number !== newestLoad) return
    render(limits, tab === 'Value' && answers[1].json && protectionNotice(answers[1].json), quota && (children > 0 || quota.path === path) && quotaView(quota, path))
    if (loaded) contents.show(loaded)
    ;[znode, acl, sizes] = answers
    draw()
  }

  function choose(wanted) {
    tab = wanted
    history.release()
    draw()
    load().catch(error => content.replaceChildren(failure(error)))
  }

  news.addEventListener('acl', event => load(event.detail).catch(error => content.replaceChildren(failure(error))), { signal })

  const target = () => tab === 'History'
    ? `/v1/history?scope=subtree&path=${escapePath(path)}`
    : tab === 'Value' && znode?.json?.stat.numChildren ? contents.url()
    : `/v1/${{ ACL: 'acl', Size: 'sizes' }[tab] ?? 'znodes'}${escapePath(path)}`

  function draw() {
    const [exists, mayWrite] = [Boolean(znode?.json), hasRole('write', path)]
    const isFolder = znode?.json?.stat.numChildren > 0
    const canChange = mayWrite && exists
    contents.element.hidden = tab !== 'Value'
    render(header, choice('View', ['Value', 'ACL', 'History', 'Size'], tab, choose), curlButton(target))
    render(tools,
      !mayWrite && !state.isSignedIn && button('Sign in to edit', () => document.getElementById('account').click()),
      mayWrite && tab === 'ACL' && acl?.json && button('Edit ACL', () => editACL(path, acl)),
      tab === 'History' && maySeeHistory(path) && button('Compare versions', () => compareVersions(path, znode?.json?.stat.numChildren > 0, Boolean(acl?.json) && protects(acl.json))),
      tab === 'Value' && withMenu([
        canChange && (isFolder ? button('Edit as document', () => editDocument(path)) : button('Edit', () => editValue(path))),
        mayWrite && button('New znode', () => askToCreate(path, acl?.json && protects(acl.json) ? acl.json : [])),
        exists && mayWrite && path !== '/' && ['Copy', 'Move'].map(action => button(action, () => askToCopy(path, action))),
        exists && button('Download', () => askToDownload(path, znode.json)),
        mayWrite && button('Upload', () => askToUpload(path)),
        canChange && isFolder && button('Edit own value', () => editValue(path)),
        canChange && path !== '/' && button('Delete', () => askToDelete(path, znode.json, protects(acl?.json ?? [])), { class: 'risky' }),
      ]))
    if (tab === 'History') return content.firstChild === history.element || content.replaceChildren(history.element)
    if (content.firstChild === history.element) content.replaceChildren()
    const [answer, view] = { Value: [znode, valueView], ACL: [acl, aclTable], Size: [sizes, sizesView] }[tab]
    const absence = 'This znode does not exist. If it was deleted, History can restore it.'
    render(content, answer?.json ? view(answer.json) : empty(answer?.code === 'no-node' ? absence : answer?.message ?? ''))
  }

  function valueView(value) {
    if (value.stat.numChildren && noteIn(value)) return [h('div.pager'), statFacts(value.stat)]
    if (value.stat.dataLength && !isRevealed && protects(acl?.json ?? [])) {
      return [h('div.pager', maskButton(path, () => { isRevealed = true; draw() })), statFacts(value.stat)]
    }
    const indented = value.text && indentJSON(value.text)
    const formats = [!value.base64 && 'Text', indented && 'JSON', 'Hex'].filter(Boolean)
    const chosen = formats.includes(format) ? format : indented ? 'JSON' : formats[0]
    const text = chosen === 'Hex' ? hexDump(bytesOf(value).subarray(0, mostShownBytes)) : (chosen === 'JSON' ? indented : value.text ?? '').slice(0, 2 * mostShownBytes)
    const isCut = chosen === 'Hex' ? value.stat.dataLength > mostShownBytes : text.length === 2 * mostShownBytes
    return [
      value.stat.numChildren > 0 && h('p.muted', 'The folder’s own value'),
      // The key changes with each write, so the new value is highlighted.
      h(`pre.value.${chosen.toLowerCase()}`, { tabindex: 0 }, h('span.fresh', { 'data-key': value.stat.mzxid }, text ? new Text(text) : h('i', 'empty'))),
      h('div.pager', h('span', size(value.stat.dataLength), isCut && '; only the beginning is shown'),
        choice('Format', formats, chosen, wanted => { format = wanted; draw() })),
      statFacts(value.stat),
    ]
  }

  return { element: h('section.card', { 'aria-label': 'Znode' }, header, tools, limits, contents.element, content), load }
}

const choice = (label, names, chosen, choose) => h('div.choice', { role: 'group', 'aria-label': label },
  names.map(name => button(name, () => choose(name), { 'aria-pressed': `${name === chosen}` })))

const statFacts = stat => facts({
  Version: count(stat.version), Children: count(stat.numChildren), Mode: stat.mode, Created: stat.ctime ? time(stat.ctime) : null, [stat.numChildren ? 'Own value changed' : 'Changed']: stat.mtime ? time(stat.mtime) : null,
  'Created in transaction': h('code', stat.czxid), 'Changed in transaction': h('code', stat.mzxid),
  ...stat.ephemeralOwner && { Session: h('code', stat.ephemeralOwner) },
  ...stat.ttlMs && { 'Time to live': duration(stat.ttlMs) },
})

const aclTable = acl =>
  table(['Scheme', 'Identity', 'May'], acl.map((entry, n) => row(`${n}`, entry.scheme, h('code', entry.id), entry.perms.join(', '))))
