// The panel of one znode: its value, its ACL and its history.

import { may, request, state } from './api.js'
import { difference } from './diff.js'
import { ask, button, empty, facts, field, h, render, row, table } from './dom.js'
import { bytesOf, count, duration, escapePath, hex, hexDump, indentJSON, parentPath, parseHex, plural, size, time, treeLink } from './format.js'
import { historyView } from './history.js'

/** A longer value is cut, because a browser takes long to show it. */
const mostShownBytes = 64 << 10
const permissions = ['read', 'write', 'create', 'delete', 'admin']

export function znodePanel(path, signal) {
  const [header, content] = [h('header'), h('div')]
  const history = historyView(path, signal)
  let [tab, format] = ['Value', null]
  /** The last answers. Each is null, or has `json` and `tag`, or is an error. */
  let [znode, acl] = [null, null]
  let newestLoad = 0

  const read = resource => request(resource + escapePath(path), { signal }).catch(error => {
    if (error.status < 500) return error
    throw error
  })

  async function load() {
    const number = ++newestLoad
    const answers = await Promise.all([read('znodes'), tab === 'ACL' ? read('acl') : acl, tab === 'History' && history.load()])
    if (number !== newestLoad) return
    ;[znode, acl] = answers
    draw()
  }

  function choose(wanted) {
    tab = wanted
    draw()
    // The page's loop reports errors, and loads again.
    load().catch(() => {})
  }

  function draw() {
    const canChange = may('write') && znode?.json
    render(header,
      choice('View', ['Value', 'ACL', 'History'], tab, choose),
      h('div.actions',
        !state.isSignedIn && znode?.json && button('Sign in to edit', () => document.getElementById('account').click()),
        canChange && tab === 'Value' && button('Edit', () => askToEdit(path, znode.json)),
        canChange && tab === 'ACL' && acl?.json && button('Edit ACL', () => askToEditACL(path, acl)),
        canChange && path !== '/' && button('Delete', () => askToDelete(path, znode.json), { class: 'risky' })))
    const answer = tab === 'ACL' ? acl : znode
    if (tab === 'History') return content.firstChild === history.element || content.replaceChildren(history.element)
    if (content.firstChild === history.element) content.replaceChildren()
    if (!answer?.json) return render(content, empty(answer?.code === 'no-node' ? 'This znode does not exist. It appears here when it is created.' : answer?.message ?? ''))
    render(content, tab === 'ACL' ? aclTable(acl.json) : valueView(znode.json))
  }

  function valueView(value) {
    const indented = value.text && indentJSON(value.text)
    const formats = [!value.base64 && 'Text', indented && 'JSON', 'Hex'].filter(Boolean)
    const chosen = formats.includes(format) ? format : indented ? 'JSON' : formats[0]
    const text = chosen === 'Hex' ? hexDump(bytesOf(value).subarray(0, mostShownBytes)) : (chosen === 'JSON' ? indented : value.text ?? '').slice(0, 2 * mostShownBytes)
    const isCut = chosen === 'Hex' ? value.stat.dataLength > mostShownBytes : text.length === 2 * mostShownBytes
    return [
      // The key changes with each write, so the new value is highlighted.
      h(`pre.value.${chosen.toLowerCase()}`, { tabindex: 0 }, h('span.fresh', { 'data-key': value.stat.mzxid }, text || h('i', 'empty'))),
      h('div.pager', h('span', size(value.stat.dataLength), isCut && '; only the beginning is shown'),
        choice('Format', formats, chosen, wanted => { format = wanted; draw() })),
      statFacts(value.stat),
    ]
  }

  return { element: h('section.card', { 'aria-label': 'Znode' }, header, content), load }
}

const choice = (label, names, chosen, choose) => h('div.choice', { role: 'group', 'aria-label': label },
  names.map(name => button(name, () => choose(name), { 'aria-pressed': `${name === chosen}` })))

const statFacts = stat => facts({
  Version: count(stat.version), Mode: stat.mode, Created: stat.ctime ? time(stat.ctime) : null, Changed: stat.mtime ? time(stat.mtime) : null,
  'Created in transaction': h('code', stat.czxid), 'Changed in transaction': h('code', stat.mzxid),
  ...stat.ephemeralOwner && { Session: h('code', stat.ephemeralOwner) },
  ...stat.ttlMs && { 'Time to live': duration(stat.ttlMs) },
})

const aclTable = acl =>
  table(['Scheme', 'Identity', 'May'], acl.map((entry, n) => row(`${n}`, entry.scheme, h('code', entry.id), entry.perms.join(', '))))

/** Saves only if the znode still has the value that the user has seen. */
function askToEdit(path, seen) {
  // A text area would change carriage returns.
  const isHex = Boolean(seen.base64 || seen.text?.includes('\r'))
  const input = h('textarea', { rows: 12, spellcheck: 'false' })
  input.value = isHex ? hex(bytesOf(seen)) : seen.text ?? ''
  const conflict = h('div')
  const target = 'znodes' + escapePath(path)
  ask({
    title: `Edit ${path}`,
    content: [field(isHex ? 'Value, as hex digits' : 'Value', input), conflict],
    action: 'Save',
    async submit() {
      const body = isHex ? parseHex(input.value) : input.value
      try {
        await request(target, { method: 'PUT', body, headers: { 'If-Match': `"${seen.stat.mzxid}"` } })
      } catch (error) {
        if (error.status !== 412) throw error
        const { json: now } = await request(target, { query: { consistency: 'linearizable' } })
        render(conflict, difference(seen, now))
        seen = now
        throw new Error('Another client has made the change above, so nothing was saved. Save again to overwrite it.')
      }
    },
  })
}

function askToDelete(path, { stat }) {
  const recursive = stat.numChildren > 0
  const name = path.slice(path.lastIndexOf('/') + 1)
  ask({
    title: `Delete ${path}?`,
    content: recursive
      ? [h('p', `This also deletes its ${plural(stat.numChildren, 'child', 'children')}, and everything below them.`),
        field(`To confirm, type ${name}`, h('input', { name: 'typed', required: true, autocomplete: 'off' }))]
      : h('p', 'An administrator can restore it from the history.'),
    action: 'Delete',
    isDangerous: true,
    async submit({ typed }) {
      if (recursive && typed.value !== name) throw new Error('This is not the name of the znode.')
      await request('znodes' + escapePath(path), { method: 'DELETE', query: { recursive }, headers: { 'If-Match': `"${stat.mzxid}"` } })
      location.hash = treeLink(parentPath(path))
    },
  })
}

function askToEditACL(path, { json: acl, tag }) {
  const entries = h('div')
  const add = ({ scheme, id, perms }) => {
    const entry = h('fieldset', h('legend', 'Entry'),
      field('Scheme', h('input', { name: 'scheme', value: scheme, required: true })),
      field('Identity', h('input', { name: 'identity', value: id })),
      permissions.map(name => h('label', h('input', { type: 'checkbox', name, checked: perms.includes(name) }), ' ', name)),
      button('Remove', () => entry.remove()))
    entries.append(entry)
  }
  acl.forEach(add)
  ask({
    title: `ACL of ${path}`,
    content: [
      h('p', 'The schemes are world (anyone), ip (10.0.0.0/8), x509 (CN=name) and digest (user:hash). Children do not inherit an ACL.'),
      entries, button('Add an entry', () => add({ scheme: 'ip', id: '', perms: ['read'] })),
    ],
    action: 'Save',
    submit: () => request('acl' + escapePath(path), {
      method: 'PUT', headers: { 'If-Match': tag },
      body: [...entries.children].map(({ elements }) => ({
        scheme: elements.scheme.value, id: elements.identity.value, perms: permissions.filter(name => elements[name].checked),
      })),
    }),
  })
}
