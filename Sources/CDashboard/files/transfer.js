// Creates, copies, moves, downloads and uploads znodes.

import { aclFields } from './acl.js'
import { request } from './api.js'
import { difference, editList } from './diff.js'
import { readDocument, writeDocument } from './documents.js'
import { ask, field, h } from './dom.js'
import { bytesOf, childPath, escapePath, nameOf, parentPath, size, treeLink } from './format.js'
import { valueSaver } from './keys.js'
import { askToWrite } from './message.js'

/** No znode and no document can be larger. */
const mostUploadBytes = 16 << 20

/**
 * A browser would resolve `..` in a URL, and so write another znode.
 * @param {string} path
 */
function checked(path) {
  if (/^(\/(?!\.\.?(\/|$))[^/]+)+$/.test(path)) return path
  throw new Error('A path begins with a slash, and no name in it is empty, . or ..')
}

/** @param {string} label @param {Record<string, string>} options */
const kinds = (label, options) => field(label, h('select', { name: 'kind' }, Object.entries(options).map(([value, text]) => h('option', { value }, text))))

/** @param {string} path @param {unknown} body */
async function create(path, body, query = {}, headers = {}) {
  const { json } = await request('znodes' + escapePath(parentPath(checked(path))), { method: 'POST', body, headers, query: { name: nameOf(path), parents: true, ...query } })
  location.hash = treeLink(json?.path ?? path)
}

/**
 * Without the permission `admin`, an ACL is read without its hashes. The user's own identity takes their place.
 * @param {import('./acl.js').Entry} entry
 */
const usable = entry => entry.scheme === 'digest' && entry.id.endsWith(':x') ? { ...entry, scheme: 'auth', id: '' } : entry

/** @param {string} parent @param {import('./acl.js').Entry[]} proposed The ACL of a protected folder. */
export function askToCreate(parent, proposed) {
  const text = h('textarea', { rows: 6, spellcheck: 'false' })
  const acl = aclFields(proposed.map(usable))
  askToWrite({
    title: `New znode in ${parent}`,
    content: [
      field('Name', h('input', { name: 'child', required: true, autocomplete: 'off' }), 'a/b/c also creates a and b.'),
      field('Value', text),
      field('Time to live', h('input', { name: 'ttl', placeholder: 'for ever' }), 'For example 30s, 5m or 7d.'),
      h('label', h('input', { name: 'sequential', type: 'checkbox' }), ' Append a sequence number'),
      h('details', { open: proposed.length > 0 }, h('summary', 'Protect it with an ACL'), acl.content),
    ],
    action: 'Create',
    mayClose: () => !text.value || confirm('Discard this value?'),
    submit: (/** @type {any} */ { child, ttl, sequential }) => create(
      childPath(parent, child.value.trim().replace(/^\/|\/$/g, '')),
      { text: text.value, ...acl.read().length > 0 && { acl: acl.read() } },
      { ttl: ttl.value, sequential: sequential.checked }, { 'Content-Type': 'application/vnd.aviary.znode+json' }),
  })
}

/** @param {string} from @param {'Copy' | 'Move'} action */
export const askToCopy = (from, action) => askToWrite({
  title: `${action} ${from}`,
  content: field('New path', h('input', { name: 'to', value: from, required: true, autocomplete: 'off' }),
    `Everything below it comes along, with its ACLs, in one transaction. ${action === 'Move' ? 'It must have no ephemerals.' : 'Ephemerals are not copied.'}`),
  action,
  async submit(/** @type {any} */ form) {
    const to = checked(form.to.value.trim().replace(/\/$/, ''))
    const send = (/** @type {string} */ acl = '') => request('copies', { method: 'POST', body: { from, to, move: action === 'Move', ...acl && { acl } } })
    try {
      await send()
    } catch (error) {
      if (/** @type {{ code: string }} */ (error).code !== 'open-acl') throw error
      const publishes = /** @type {Error} */ (error).message.includes('would become public')
      const question = publishes
        ? `Anybody can read ${to}. Publish the open values of ${from}?`
        : `${to} is in a protected folder, but not all of ${from} is protected. Give the open znodes the ACL of their new folder?`
      if (!confirm(question)) return false
      await send(publishes ? 'keep' : 'inherit')
    }
    location.hash = treeLink(to)
  },
})

/** @param {string} name @param {BlobPart} content */
export function download(name, content) {
  const href = URL.createObjectURL(new Blob([content], { type: 'application/octet-stream' }))
  h('a', { href, download: name }).click()
  setTimeout(() => URL.revokeObjectURL(href), 60_000)
}

/** @param {string} path @param {any} znode */
export function askToDownload(path, znode) {
  const name = nameOf(path) || 'root'
  if (!znode.stat.numChildren) return download(name, bytesOf(znode))
  ask({
    title: `Download ${path}`,
    content: kinds('What', { document: 'The folder, as a JSON document', value: 'Only its own value' }),
    action: 'Download',
    submit: async (/** @type {any} */ { kind }) =>
      kind.value === 'value' ? download(name, bytesOf(znode)) : download(name + '.json', (await readDocument(path)).text),
  })
}

/** @param {string} path */
export const askToUpload = path => ask({
  title: `Upload to ${path}`,
  content: [
    field('File', h('input', { name: 'file', type: 'file', required: true })),
    kinds('Use it as', { child: 'A new child with the same name', value: 'The value of this znode', document: 'A JSON document to merge into this folder' }),
  ],
  action: 'Continue',
  async submit(/** @type {any} */ { file: { files: [file] }, kind }) {
    if (file.size > mostUploadBytes) throw new Error(`The file has ${size(file.size)}, which is too much for a znode or a document.`)
    const bytes = new Uint8Array(await file.arrayBuffer())
    if (kind.value === 'child') return create(childPath(path, file.name), bytes)
    const [text, isValue] = [textOf(bytes), kind.value === 'value']
    const target = 'znodes' + escapePath(path)
    const save = valueSaver(path)
    const write = (/** @type {object} */ options) => writeDocument('PATCH', path, text ?? bytes, options)
    const { json, tag } = await (isValue ? request(target) : write({ dryRun: true }))
    askToWrite({
      title: `Upload ${file.name} to ${path}?`,
      content: !isValue ? editList(json) : text == null ? h('p', `${size(file.size)} replace the present ${size(json.stat.dataLength)}.`) : difference(json, { text }),
      action: 'Upload',
      submit: () => isValue ? save(bytes, { 'If-Match': tag }) : write({ headers: { 'If-Match': json.plan } }),
    })
  },
})

/**
 * Null if the bytes are no text. Windows saves some files as UTF-16.
 * @param {Uint8Array} bytes
 */
function textOf(bytes) {
  try {
    return new TextDecoder({ '255,254': 'utf-16le', '254,255': 'utf-16be' }[bytes.subarray(0, 2).join()], { fatal: true }).decode(bytes)
  } catch {
    return null
  }
}
