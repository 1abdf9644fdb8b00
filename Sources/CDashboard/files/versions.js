// Compares any two versions of a value.

import { request } from './api.js'
import { difference } from './diff.js'
import { ask, empty, failure, field, h, render } from './dom.js'
import { escapePath, time } from './format.js'
import { typesBetween } from './keys.js'
import { maskedIfProtected } from './mask.js'
import { typeChange } from './notes.js'

/** @typedef {{ zxid: string, type: string, version: number, time: number, author: string | null }} Change */

const mostChanges = 10_000

/**
 * The label of each version by its zxid, the newest first.
 * @param {Change[]} history
 * @param {boolean} isFolder
 */
function versionsIn(history, isFolder) {
  const changes = history.filter(change => change.type !== 'acl')
  /** @type {Map<string, string>} */
  const versions = new Map()
  for (const { zxid, type, version, author, time: moment } of changes) {
    // Of several writes in one transaction, only the last can be read.
    if (!versions.has(zxid)) versions.set(zxid, `${isFolder ? zxid : type === 'deleted' ? 'Deleted' : `Version ${version}`} · ${time(moment)}${author ? ` · ${author}` : ''}`)
  }
  const oldest = changes.at(-1)
  if (oldest && oldest.type !== 'created') versions.set((BigInt('0x' + oldest.zxid) - 1n).toString(16).padStart(16, '0'), `Before ${time(oldest.time)}`)
  return versions
}

/** @param {string} path @param {boolean} isFolder @param {boolean} isProtected */
export async function compareVersions(path, isFolder, isProtected) {
  const title = `Versions of ${path}`
  const { json } = await request('history', { patience: 60_000, query: { path, scope: isFolder ? 'subtree' : 'node', limit: mostChanges } })
  const versions = [...versionsIn(json.transactions, isFolder)]
  if (versions.length < 2) return ask({ title, content: empty('The history has no second version of this znode.') })

  const isNowProtected = isFolder && await request('documents' + escapePath(path), { method: 'HEAD', onlyReads: true })
    .then(answer => answer.headers.has('Aviary-Protected'), () => true)
  const result = h('div')
  const [from, to] = [1, 0].map(chosen => h('select', { onchange: compare }, versions.map(([value, label], n) => h('option', { value, selected: n === chosen }, label))))
  let running = new AbortController()

  function compare() {
    running.abort()
    const { signal } = running = new AbortController()
    const read = (/** @type {string} */ at) => request((isFolder ? 'documents' : 'znodes') + escapePath(path), { signal, patience: 60_000, query: { at, values: isFolder && 'exact' } })
      .then(answer => isFolder ? { text: answer.text, protected: answer.headers.has('Aviary-Protected') } : answer.json, error => error.code === 'no-node' ? null : Promise.reject(error))
    render(result, empty('Loading…'))
    async function show(/** @type {string[]} */ moments) {
      const [old, now] = await Promise.all(moments.map(read))
      const retyping = typeChange(await typesBetween(path, [old, now].map((znode, n) => ({ at: moments[n], znode })), signal))
      const isHidden = isProtected || isNowProtected || old?.protected || now?.protected
      return [retyping && h('p', h('span.tag.warning', retyping)), !(retyping && old.text === now.text) && maskedIfProtected({ path, protected: isHidden }, difference(old, now))]
    }
    show([from.value, to.value]).catch(failure).then(view => signal.aborted || render(result, view))
  }

  ask({ title, content: [field('From', from), field('To', to), result] })
  compare()
}
