// Adds, changes, replaces and revokes tokens, and turns replicated access on.

import { request, signOut, state, switchToken } from './api.js'
import { ask, button, field, h } from './dom.js'
import { time } from './format.js'

const roles = ['read', 'write', 'owner', 'admin']

/** @param {number[]} members */
const unconfirmedWarning = members => members.length > 0 && h('p.notice.warning',
  `These members have not confirmed the change: ${members.join(', ')}. A member that is cut off may serve reads with the old credentials until it is back.`)

/** @param {string[]} rights Each is `role` or `role:/subtree`. */
function rightsFields(rights) {
  const list = h('div')
  const add = (/** @type {string} */ right) => {
    const [role] = right.split(':')
    /** @type {HTMLElement} */
    const fields = h('fieldset', h('legend', 'Right'), h('div.filters',
      field('Role', h('select', { name: 'role' }, roles.map(name => h('option', { selected: name === role }, name)))),
      field('Subtree', h('input', { name: 'subtree', value: right.slice(role.length + 1), placeholder: 'the whole tree', autocomplete: 'off' })),
      button('Remove', () => fields.remove())))
    list.append(fields)
  }
  rights.forEach(add)
  return {
    content: h('div', list, button('Add a right', () => add('read'))),
    read() {
      if (!list.children.length) throw new Error('A token needs at least one right.')
      return [...list.children].map(({ elements: { role, subtree } }) => subtree.value ? `${role.value}:${subtree.value}` : role.value)
    },
  }
}

/** @param {string} placeholder */
const expiryField = placeholder => field('Expires in', h('input', { name: 'expiresIn', placeholder, autocomplete: 'off' }), 'For example 12h or 30d.')

/** @param {HTMLInputElement} input */
const ifGiven = input => input.value.trim() || undefined

/** @param {{ name: string, token: string, rights: string[], expires: number | null, unconfirmed: number[] }} made */
function showToken({ name, token, rights, expires, unconfirmed }) {
  const text = h('pre.value.token', token)
  /** @type {HTMLElement} */
  const copy = button('Copy', async () => {
    // A page without TLS has no clipboard.
    const isCopied = await navigator.clipboard?.writeText(token).then(() => true, () => false)
    getSelection()?.selectAllChildren(text)
    copy.textContent = isCopied ? 'Copied' : 'Press Ctrl-C'
  })
  ask({
    title: `Token for ${name}`,
    content: [
      h('p', 'Copy it now. The ensemble keeps only its hash, so it cannot be shown again.'), text, h('div', copy),
      h('p.muted', `Rights: ${rights.join(', ')}. Expires: ${expires ? time(expires) : 'never'}.`), unconfirmedWarning(unconfirmed),
    ],
  })
}

/** @param {() => void} done */
export function askToAdd(done) {
  const rights = rightsFields(['read'])
  ask({
    title: 'New token',
    content: [
      field('Name', h('input', { name: 'client', required: true, autocomplete: 'off' }), 'The history shows it as the author of changes.'),
      rights.content, expiryField('never'),
    ],
    action: 'Create',
    async submit(/** @type {any} */ { client, expiresIn }) {
      const body = { name: client.value.trim(), rights: rights.read(), expiresIn: ifGiven(expiresIn) }
      showToken((await request('access', { method: 'POST', body })).json)
      done()
    },
  })
}

/** @param {import('./access.js').Credential} entry @param {() => void} done */
export function askToReplace({ name, kind, expires, rights: present }, done) {
  const rights = rightsFields(present)
  const isOwn = name === state.user.name
  ask({
    title: `Replace the ${kind} of ${name}`,
    content: [
      h('p', `${name} gets a new token.`, isOwn && ' This page continues with it.'),
      rights.content, expiryField(expires ? 'the same time as before' : 'never'),
      field('Overlap', h('input', { name: 'overlap', placeholder: 'none', autocomplete: 'off' }), `For how long the old ${kind} still works, for example 1h.`),
    ],
    action: 'Replace',
    isDangerous: true,
    async submit(/** @type {any} */ { expiresIn, overlap }) {
      const body = { name, replace: true, rights: rights.read(), expiresIn: ifGiven(expiresIn), overlap: ifGiven(overlap) }
      const { json } = await request('access', { method: 'POST', body })
      showToken(json)
      if (isOwn) switchToken(json.token)
      done()
    },
  })
}

/** @param {import('./access.js').Credential} entry @param {() => void} done */
export function askToSetRights({ name, rights: present }, done) {
  const rights = rightsFields(present)
  ask({
    title: `Rights of ${name}`,
    content: [
      h('p', 'Its tokens and certificates stay valid.'), rights.content,
      name === state.user.name && h('p.notice.warning', 'You are signed in with this name. Without the role admin, you cannot change this again.'),
    ],
    action: 'Save',
    async submit() {
      const { json } = await request('access/' + encodeURIComponent(name), { method: 'PUT', body: { rights: rights.read() } })
      if (json.unconfirmed.length) ask({ title: `${name} has new rights`, content: unconfirmedWarning(json.unconfirmed) })
      done()
    },
  })
}

/** @param {string} name @param {() => void} done */
export function askToRevoke(name, done) {
  const isOwn = name === state.user.name
  ask({
    title: `Revoke ${name}?`,
    content: [
      h('p', 'All tokens and certificates of this name stop working. Its streams end, and its sessions expire.'),
      isOwn && h('p.notice.critical', 'You are signed in with this name, so this locks you out.'),
    ],
    action: 'Revoke',
    isDangerous: true,
    async submit() {
      const { json } = await request('access/' + encodeURIComponent(name), { method: 'DELETE' })
      if (json.unconfirmed.length) ask({ title: `${name} is revoked`, content: unconfirmedWarning(json.unconfirmed) })
      if (isOwn) signOut()
      else done()
    },
  })
}

/** @param {boolean} isReplicated @param {() => void} done */
export async function askToTakeOver(isReplicated, done) {
  const { json: { names } } = await request('access', { method: 'PUT', query: { dryRun: true }, onlyReads: true })
  ask({
    title: isReplicated ? 'Take over the tokens file?' : 'Turn on replicated access?',
    content: [
      h('p.notice.warning', h('strong', 'This cannot be undone.'),
        !isReplicated && ' From then on, the ensemble refuses ZooKeeper servers as members.'),
      h('p', names.length
        ? `The ensemble takes over these names from the tokens file: ${names.join(', ')}. Their tokens keep working, but deleting a line no longer revokes one.`
        : 'There are no tokens to take over from a file.'),
    ],
    action: isReplicated ? 'Take over' : 'Turn on',
    isDangerous: true,
    submit: () => request('access', { method: 'PUT' }).then(done),
  })
}
