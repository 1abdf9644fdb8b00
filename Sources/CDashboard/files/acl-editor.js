// Edits an ACL. Nothing is saved before its difference was shown.

import { aclFields, permissions } from './acl.js'
import { news, request } from './api.js'
import { difference } from './diff.js'
import { h, render } from './dom.js'
import { escapePath } from './format.js'
import { allowsUser } from './permissions.js'
import { protects } from './mask.js'
import { askToWrite } from './message.js'

/** @typedef {import('./acl.js').Entry} Entry */

/** @param {Entry[]} acl */
const asValue = acl => ({ text: acl.map(({ scheme, id, perms }) => `${scheme} ${id}: ${perms.join(', ') || 'nothing'}`).join('\n') })

/** @param {Entry[]} old @param {Entry[]} wanted */
function lockOutWarning(old, wanted) {
  const lost = permissions.filter(permission => allowsUser(old, permission) && !allowsUser(wanted, permission))
  if (!lost.length) return null
  const loss = `You lose these permissions: ${lost.join(', ')}.`
  if (!lost.includes('read') && !lost.includes('admin')) return h('p.notice.warning', loss)
  return [
    h('p.notice.critical', h('strong', 'This locks you out. '), loss,
      lost.includes('read') && ' You can no longer read the folders above this znode as documents.',
      lost.includes('admin') && ' To change the ACL back, you need an identity to which it gives admin, or an administrator’s token.'),
    h('label', h('input', { type: 'checkbox', required: true }), ' Lock me out'),
  ]
}

/** @param {Entry[]} old @param {Entry[]} wanted */
const documentWarning = (old, wanted) => !protects(old) && protects(wanted) && h('p.notice.warning',
  'A program that this ACL does not name can no longer read a document that contains this znode. Give it access first, or it stops following changes, and cannot start again.')

/** @param {string} path @param {{ json: Entry[], tag: string }} present */
export function editACL(path, present) {
  const [target, review] = ['acl' + escapePath(path), h('div.stack')]
  const fields = aclFields(present.json, () => setReviewed(null))
  /** @type {Entry[] | null} */
  let reviewed = null

  /** @param {Entry[] | null} acl */
  function setReviewed(acl) {
    reviewed = acl
    render(review, acl && [h('h3', 'Saving makes these changes:'), difference(asValue(present.json), asValue(acl)), lockOutWarning(present.json, acl), documentWarning(present.json, acl)])
    dialog.querySelector('.primary').textContent = acl ? 'Save' : 'Review'
  }

  async function submit() {
    if (!reviewed) {
      const acl = fields.read()
      if (!acl.length) throw new Error('An ACL needs at least one entry.')
      setReviewed(acl)
      return false
    }
    try {
      const { zxid } = await request(target, { method: 'PUT', headers: { 'If-Match': present.tag }, body: reviewed })
      // The new ACL can hide its own event.
      news.dispatchEvent(new CustomEvent('acl', { detail: zxid }))
    } catch (error) {
      if (/** @type {any} */ (error).status !== 412) throw error
      setReviewed(null)
      present = await request(target)
      throw new Error('Another client was faster, so nothing was saved. Review your change again.')
    }
  }

  const dialog = askToWrite({ title: `ACL of ${path}`, content: [fields.content, review], action: 'Review', submit })
}
