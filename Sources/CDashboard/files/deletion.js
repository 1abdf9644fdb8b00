// Asks before it deletes a znode or a subtree.

import { hasRole, request } from './api.js'
import { difference, stepsWarning } from './diff.js'
import { field, h, render } from './dom.js'
import { escapePath, nameOf, parentPath, plural, treeLink } from './format.js'
import { maskedIfProtected } from './mask.js'
import { askToWrite } from './message.js'
import { noteIn } from './notes.js'

/** @typedef {{ text?: string, base64?: string, stat: { mzxid: string, aversion: number, numChildren: number } }} Znode */
/** @typedef {'if unchanged' | 'any value' | 'in steps'} Manner What the user is asked to confirm. */

/** How often one click sends the deletion, while the value stays the same. */
const mostAttempts = 5

/**
 * A folder's note only follows its keys.
 * @param {Znode} znode
 */
const valueOf = znode => noteIn(znode) ? '' : JSON.stringify([znode.text, znode.base64])

/** @param {string} path @param {Znode} seen @param {boolean} isProtected */
export function askToDelete(path, seen, isProtected) {
  const target = 'znodes' + escapePath(path)
  const [question, news] = [h('div'), h('div')]
  let recursive = false
  /** @type {Manner} */
  let manner = 'if unchanged'

  /** @param {Znode} znode */
  function askAbout({ stat }) {
    recursive = stat.numChildren > 0
    question.replaceChildren(h('p', recursive ? `This also deletes its ${plural(stat.numChildren, 'child', 'children')}, and everything below them.` : 'An owner can restore it from the history.'))
    if (recursive) question.append(field(`To confirm, type ${nameOf(path)}`, h('input', { name: 'typed', required: true, autocomplete: 'off' })))
  }

  /** @param {Manner} wanted @param {string} action @param {unknown} reason */
  function askAgain(wanted, action, reason) {
    manner = wanted
    render(news, h('div', { role: 'alert' }, reason))
    dialog.querySelector('.danger').textContent = action
  }

  /**
   * Deletes the znode, unless the user must be asked again.
   * @param {string} mzxid
   * @returns {Promise<boolean>} Whether it is deleted.
   */
  async function remove(mzxid, attempt = 1) {
    try {
      await request(target, manner === 'in steps'
        ? { method: 'DELETE', query: { recursive, atomic: 'false' }, once: false, patience: 600_000, headers: { 'Request-Timeout': null } }
        : { method: 'DELETE', query: { recursive }, headers: { 'If-Match': manner === 'if unchanged' ? `"${mzxid}"` : null } })
      return true
    } catch (/** @type {any} */ error) {
      if (error.code === 'transaction-too-large' && recursive && manner !== 'in steps') {
        askAgain('in steps', 'Delete in steps', stepsWarning())
        return false
      }
      if (error.status !== 412 && error.code !== 'not-empty') throw error
    }
    const { json: now } = await request(target, { query: { consistency: 'linearizable' } })
    if (now.stat.numChildren > 0 && !recursive) {
      askAbout(now)
      askAgain(manner, 'Delete', h('p.notice.warning', 'Another client has given this znode children meanwhile, so nothing was deleted.'))
    } else if (valueOf(now) === valueOf(seen) && attempt < mostAttempts) {
      return remove(now.stat.mzxid, attempt + 1)
    } else {
      // A value that a client keeps writing would fail each new condition too.
      askAgain('any value', 'Delete anyway', [
        h('p.notice.warning', 'Another client has written this znode meanwhile, so nothing was deleted. “Delete anyway” deletes it, even if it changes again.'),
        maskedIfProtected({ path, protected: isProtected || now.stat.aversion !== seen.stat.aversion }, difference(seen, now, 200)),
      ])
    }
    return false
  }

  /** @param {{ typed: HTMLInputElement }} form */
  async function submit({ typed }) {
    if (recursive && typed.value !== nameOf(path)) throw new Error('This is not the name of the znode.')
    const isDeleted = await remove(seen.stat.mzxid)
    if (isDeleted && hasRole('read', parentPath(path))) location.hash = treeLink(parentPath(path))
    return isDeleted
  }

  askAbout(seen)
  const dialog = askToWrite({ title: `Delete ${path}?`, content: [question, news], action: 'Delete', isDangerous: true, submit })
  dialog.classList.add('long')
}
