// Reviews and saves an edited document. The save depends only on the keys that were edited.

import { editList } from './diff.js'
import { readDocument, writeDocument } from './documents.js'
import { h } from './dom.js'
import { contestedKeys, mergePatch, rebase } from './rebase.js'

/** How often one click saves, while the difference stays the same. */
const mostAttempts = 5
const mostNamedKeys = 10

/**
 * The document as JSON; empty if its znode is missing. If the user may not read a protected part, all are left out.
 * @param {string} path
 * @returns {Promise<string>}
 */
export const readOrEmpty = path => readDocument(path)
  .catch(error => error.status === 403 ? readDocument(path, { omitsParts: true }) : Promise.reject(error))
  .then(({ text }) => text, error => error.code === 'no-node' ? '' : Promise.reject(error))

/** @param {string} path @param {string} seen @param {string} edited */
async function plan(path, seen, edited) {
  const present = await readOrEmpty(path)
  // A whole document also states the keys that other clients keep changing, so a patch is better.
  const patch = present ? mergePatch(seen, edited) : null
  const write = (/** @type {object} */ options) => patch
    ? writeDocument('PATCH', path, patch.text, { ...options, prunes: patch.deletes })
    : writeDocument('PUT', path, present ? rebase(seen, edited, present) : edited, options)
  const { json: preview } = await write({ dryRun: true })
  return { preview, contested: contestedKeys(seen, edited, present || '{}'), save: () => write({ headers: { 'If-Match': preview.plan } }) }
}

/**
 * @param {string} path
 * @param {string} seen The document with which the editor has opened.
 * @param {string} edited
 * @returns {Promise<import('./editor.js').Review>}
 */
export async function reviewDocument(path, seen, edited) {
  const reviewed = await plan(path, seen, edited)
  const { contested } = reviewed
  const names = contested.slice(0, mostNamedKeys).join(', ') + (contested.length > mostNamedKeys ? ', …' : '')

  async function save() {
    for (let [current, attempt] = [reviewed, 1]; ; attempt++) {
      try {
        return await current.save()
      } catch (/** @type {any} */ error) {
        if (error.status !== 412 || attempt === mostAttempts) throw error
        current = await plan(path, seen, edited)
        if (JSON.stringify(current.preview.results) !== JSON.stringify(reviewed.preview.results)) throw error
      }
    }
  }

  return { save, view: [names ? h('p.notice.warning', `Another client has changed ${names} meanwhile. If you save, you overwrite its change.`) : null, editList(reviewed.preview)] }
}
