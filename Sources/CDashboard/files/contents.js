// The contents of a folder: its document, or else its children.

import { hasRole, readZnodes, request } from './api.js'
import { documentURL, membersOf, readDocument, readTexts } from './documents.js'
import { button, h, pathLink, render } from './dom.js'
import { childPath, count, escapePath, plural, preview, size } from './format.js'
import { inlineEditor } from './inline-editor.js'
import { revealLine } from './invisible.js'
import { noteIn, realName, typeOf } from './notes.js'
import { maskButton } from './mask.js'

/** @typedef {import('./documents.js').Member} Member */
/** @typedef {{ members: Member[], tag?: string, note?: string | (string | Node)[] }} Contents Only a document has a tag. */
/** @typedef {{ signal: AbortSignal, headers: object }} Options */

/** A larger document takes too long to load and draw after each change. */
const [mostMembers, mostCharacters] = [1000, 1 << 20]
const [mostChildren, mostChildBytes] = [100, 4096]

/** @param {string} path */
const isOfSystem = path => /^\/(aviary|zookeeper)(\/|$)/.test(path)

/** @param {string} path */
const emptyNote = path => path !== '/' ? 'There are no znodes of clients here.' : [
  'You have no znodes yet: /aviary and /zookeeper belong to the system.',
  ...hasRole('write', path) ? [' To begin, click “New znode”, or run ', h('code', 'aviary set /greeting hello')] : [],
]

/** @param {{ message: string, problem?: { paths?: string[] } }} refusal That of the whole document. */
const hiddenNote = ({ message, problem }) =>
  [`${message} Protected parts are left out: `, ...(problem?.paths ?? []).flatMap((path, index) => [index ? ', ' : '', pathLink(path)])]

/** @param {string} path @param {string} reason @param {Options} options @returns {Promise<Contents>} */
async function listChildren(path, reason, options) {
  const { json } = await request('children' + escapePath(path), { ...options, query: { include: 'stat', limit: mostChildren } })
  /** @type {{ name: string, stat?: { dataLength: number, numChildren: number } }[]} */
  const children = json.children
  const small = children.filter(({ stat }) => stat && stat.dataLength <= mostChildBytes).map(({ name }) => childPath(path, name))
  const znodes = new Map((await readZnodes([path, ...small], options)).map(znode => [znode.path, znode]))
  const entries = noteIn(znodes.get(path))
  const members = children.map(({ name, stat }) => {
    const member = { path: childPath(path, name), name: realName(name, entries?.get(name)), level: 0, isFolder: Boolean(stat?.numChildren), value: null }
    const znode = znodes.get(member.path)
    if (!stat || [401, 403].includes(znode?.status)) return { ...member, note: 'hidden' }
    if (stat.numChildren) return { ...member, note: plural(stat.numChildren, 'child', 'children') }
    return znode?.stat ? { ...member, value: { ...znode, protected: false }, isProtected: znode.protected, type: typeOf(znode.text ?? '', entries?.get(name)) } : { ...member, note: size(stat.dataLength) }
  })
  return { members, note: `${reason} These are its ${json.next ? `first ${count(members.length)} ` : ''}children.` }
}

/**
 * A document has no ACLs. A znode that is gone meanwhile counts as protected.
 * @param {Member[]} members
 * @param {{ headers: Headers }} document The answer that has the members.
 * @param {Options} options
 */
async function withProtection(members, document, options) {
  const paths = document.headers.has('Aviary-Protected') ? members.map(member => member.path) : []
  const masked = new Set((await readZnodes(paths, options)).filter(znode => znode.protected || !znode.stat).map(znode => znode.path))
  return members.map(member => ({ ...member, isProtected: masked.has(member.path) }))
}

/** @param {string} path @param {AbortSignal} signal */
export function contentsView(path, signal) {
  const [note, list] = [h('p.muted'), h('div.document', { role: 'group', 'aria-label': 'Contents' })]
  /** @type {Contents} */
  let contents = { members: [] }
  /** Stays true, so that a large document is loaded only once. */
  let isLarge = false
  /** @type {Map<string, HTMLElement>} The rows that are being edited. A change must not replace them. */
  const editors = new Map()
  /** @type {Set<string>} */
  const revealed = new Set()

  /** @param {number} children @param {object} headers @returns {Promise<Contents>} */
  async function read(children, headers) {
    const listing = (/** @type {string} */ reason) => listChildren(path, reason, { signal, headers })
    if (!children) return { members: [] }
    if (isOfSystem(path)) return listing('This folder belongs to the system.')
    if (!isLarge && children <= mostMembers) {
      const known = contents
      const readView = (/** @type {boolean} */ omitsParts) => readTexts(path, { signal, omitsParts, headers: { ...headers, 'If-None-Match': known.tag } })
        .catch(error => [403, 413].includes(error.status) ? error : Promise.reject(error))
      const whole = await readView(false)
      const omitsParts = whole.status === 403
      const answer = omitsParts ? await readView(true) : whole
      const note = omitsParts ? hiddenNote(whole) : ''
      if (answer.status === 304) return { ...known, note: note || (known.members.length ? '' : emptyNote(path)), members: await withProtection(known.members, answer, { signal, headers }) }
      if (answer.status === 403) return listing('An ACL hides a part of this folder.')
      // The tag of a document with noted types ends with x.
      const exact = answer.tag?.endsWith('x"') ? await readDocument(path, { signal, headers, omitsParts }) : null
      const members = answer.status === 200 && answer.text.length <= mostCharacters && membersOf(answer.json, path, exact?.json)
      if (members && members.length <= mostMembers) return { members: await withProtection(members, answer, { signal, headers }), tag: answer.tag, note: note || (members.length ? '' : emptyNote(path)) }
      isLarge = true
    }
    return listing('This folder is too large to show as a document.')
  }

  /** @param {Member} member */
  async function edit(member) {
    const form = await inlineEditor(member.path, () => {
      editors.delete(member.path)
      draw()
      Array.from(list.children).find(each => each.dataset.key === member.path)?.querySelector('button')?.focus()
    })
    if (!form) return
    editors.set(member.path, h('div.editing', { 'data-key': 'editing ' + member.path }, nameCell(member), form))
    draw()
    form.querySelector('input')?.select()
  }

  /** @param {Member} member */
  const cell = member => member.isProtected && member.value && !revealed.has(member.path)
    ? maskButton(member.path, () => { revealed.add(member.path); draw() })
    : valueCell(member, () => edit(member))

  /** @param {Member} member */
  const row = member => editors.get(member.path) ?? h('div', { 'data-key': member.path }, nameCell(member), cell(member))

  function draw() {
    const ofDeleted = [...editors].filter(([edited]) => !contents.members.some(member => member.path === edited))
    render(note, contents.note || null)
    render(list, contents.members.map(row), ofDeleted.map(([, editor]) => editor))
  }

  return {
    element: h('div.contents', note, list),
    /**
     * A folder that has just been deleted or hidden has no contents.
     * @param {number} children
     * @param {object} headers
     */
    read: (children, headers) => read(children, headers).catch(error => [401, 403, 404].includes(error.status) ? { members: [] } : Promise.reject(error)),
    /** @param {Contents} loaded */
    show(loaded) {
      contents = loaded
      draw()
    },
    url: () => contents.tag ? documentURL(path) : '/v1/children' + escapePath(path),
  }
}

/** @param {Member} member */
const nameCell = ({ path, name, level, isFolder, isProtected }) =>
  h('div.key', h('span.indent', '  '.repeat(Math.min(level, 8))), pathLink(path, name + (isFolder ? '/' : '')), isFolder && isProtected && [' ', h('span.tag', 'protected')])

/** @param {Member} member @param {() => Promise<void>} edit */
function valueCell({ path, value, type, note }, edit) {
  if (!value) return h('i.leaf', note)
  const start = preview(value)
  const isObvious = type === 'string' && typeOf(value.text ?? '') === 'string'
  const text = h('span', isObvious || !type ? {} : { 'data-type': type }, start ? revealLine(start) : h('i', 'empty'), start.length < (value.text?.length ?? 0) && '…')
  if (!hasRole('write', path) || isOfSystem(path)) return h('span.leaf', text)
  const cell = button(`Edit ${path}`, edit, { class: 'leaf', title: `Edit ${path}` })
  cell.replaceChildren(text)
  return cell
}
