// What an ACL allows the user. This only serves warnings; the node decides in `AccessPolicy`.

import { ownPassword, state } from './api.js'
import { digestOf } from './digest.js'

/** @typedef {import('./acl.js').Entry} Entry */

/**
 * An IPv4 or IPv6 address as binary digits; empty if it is malformed.
 * @param {string} address
 */
function bitsOf(address) {
  if (/^\d+(\.\d+){3}$/.test(address)) return address.split('.').map(part => Number(part).toString(2).padStart(8, '0')).join('')
  try {
    const [head, tail = ''] = new URL(`http://[${address}]`).hostname.slice(1, -1).split('::')
      .map(side => side.split(':').filter(Boolean).map(part => parseInt(part, 16).toString(2).padStart(16, '0')).join(''))
    return head.padEnd(128 - tail.length, '0') + tail
  } catch {
    return ''
  }
}

/** @param {string} address @param {string} range */
function isInRange(address, range) {
  const [network, length = 128] = range.split('/')
  const [own, wanted] = [address, network].map(bitsOf)
  return own.length === wanted.length && own.startsWith(wanted.slice(0, Number(length)))
}

/** @param {string} scheme @returns {string[]} */
function ownIdentities(scheme) {
  const pair = ownPassword()
  if (scheme === 'digest') return pair ? [digestOf(pair)] : []
  return state.user.identities.flatMap((/** @type {Entry} */ identity) => identity.scheme === scheme ? [identity.id] : [])
}

/** @param {string} id Such as `read:/app`. */
function hasRight(id) {
  const roles = ['read', 'write', 'owner']
  return state.user.role === 'admin' || state.user.subtrees.some((/** @type {{ role: string, path: string }} */ { role, path }) =>
    roles.slice(0, roles.indexOf(role) + 1).some(included => id === `${included}:${path}`))
}

/** @param {Entry} entry */
function isForUser({ scheme, id }) {
  if (scheme === 'world') return id === 'anyone'
  if (scheme === 'right') return hasRight(id)
  if (scheme === 'auth') return ['digest', 'x509'].flatMap(ownIdentities).length > 0
  return ownIdentities(scheme).some(own => scheme === 'ip' ? isInRange(own, id) : own === id)
}

/** @param {Entry[]} acl @param {string} permission */
export const allowsUser = (acl, permission) =>
  ownIdentities('super').length > 0 || acl.some(entry => entry.perms.includes(permission) && isForUser(entry))
