// The page of the registrations below a folder, grouped by service.

import { follow, hasRole, readZnodes, request, sleep, subtrees } from './api.js'
import { curlButton } from './curl.js'
import { empty, failure, field, h, pathLink, render, row, table } from './dom.js'
import { count, duration, escapePath, isLockEntry, nameOf, parentPath, plural, time } from './format.js'
import { outdatedNotice, pageTitle } from './page-head.js'

/** @typedef {{ path: string, address?: string, stat: { ctime: number, mode: string } }} Registration */
/** @typedef {{ registrations: Registration[], deserted: string[], isCut: boolean }} Listing */

const mostZnodes = 2000

/**
 * A registration is a leaf with an address, or an ephemeral that is no entry of a lock.
 * @param {string} folder
 * @param {object} options
 * @returns {Promise<Listing>}
 */
async function readRegistrations(folder, options) {
  /** @type {[{ targets: string[], labels: Record<string, string> }[], { paths: string[], next?: string }]} */
  const [groups, below] = await Promise.all([
    request('targets' + escapePath(folder), options).then(answer => answer.json),
    request('search' + escapePath(folder), { ...options, query: { name: '*', limit: mostZnodes } })
      .then(answer => answer.json, error => error.code === 'no-node' ? { paths: [] } : Promise.reject(error)),
  ])
  const addresses = new Map(groups.map(({ targets, labels }) => [labels.__meta_aviary_path, (labels.__scheme__ ? `${labels.__scheme__}://` : '') + targets[0]]))
  const paths = [...new Set([...addresses.keys(), ...below.paths])].filter(path => !isLockEntry(path)).slice(0, mostZnodes)
  const znodes = await readZnodes(paths.sort(), options)
  return {
    registrations: znodes.map(({ path, stat }) => ({ path, stat, address: addresses.get(path) }))
      .filter(({ stat, address }) => stat && (address || stat.mode === 'ephemeral')),
    // A service without instances is a folder that has had children.
    deserted: znodes.filter(({ path, stat }) => stat?.cversion > 0 && !stat.numChildren && path !== folder && !addresses.has(path)).map(({ path }) => path),
    isCut: Boolean(below.next) || znodes.some(znode => znode.code === 'too-large'),
  }
}

/** @param {Registration} registration */
function registrationRow({ path, address, stat }) {
  const seconds = Math.max(1, Math.round((Date.now() - stat.ctime) / 1000))
  return row(path, pathLink(path, nameOf(path)),
    [address ? h('code', address) : h('span.muted', 'none'), stat.mode === 'persistent' && [' ', h('span.tag', { title: 'It stays when its server stops.' }, 'persistent')]],
    h('span', { title: time(stat.ctime) }, duration(1000 * seconds)))
}

/** @param {string} folder @param {Listing} listing */
function serviceCards(folder, { registrations, deserted, isCut }) {
  /** @type {Map<string, Registration[]>} */
  const services = /** @type {any} */ (Map).groupBy(registrations, (/** @type {Registration} */ { path }) => parentPath(path))
  for (const path of deserted) services.set(path, [])
  const prefix = folder.replace(/\/?$/, '/')
  return [
    isCut && h('p.notice.warning', { 'data-key': 'cut' }, `The list may be incomplete: it covers at most ${count(mostZnodes)} znodes and 16 MiB. Choose a smaller folder.`),
    [...services].sort(([one], [other]) => one < other ? -1 : 1).map(([path, instances]) => h('section.card', { 'data-key': path, 'aria-label': path },
      h('header', h('h2', pathLink(path, path.slice(prefix.length) || path)), h(instances.length ? 'span.pill' : 'span.pill.critical', plural(instances.length, 'instance'))),
      instances.length > 0 && table(['Instance', 'Address', 'Age'], instances.map(registrationRow)))),
    !services.size && empty(`Nothing is registered below ${folder}. Try `, h('code', 'aviary register FOLDER/web/1 10.0.0.7:80 -- your-server')),
  ]
}

/** @param {string} address */
function folderOf(address) {
  if (!address) return hasRole('read', '/services') ? '/services' : subtrees()[0]
  try {
    return decodeURIComponent(address)
  } catch {
    return address
  }
}

/** @param {HTMLElement} main @param {AbortSignal} signal @param {string} address */
export function showServices(main, signal, address) {
  const folder = folderOf(address)
  const [errors, cards, input] = [h('div'), h('div.registrations'), h('input', { value: folder, spellcheck: 'false' })]
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault()
    location.hash = '#/services/' + escapePath(input.value.replace(/^\/|\/$/g, ''))
  }
  main.append(pageTitle('Services', 'The instances that have registered, by service.'), outdatedNotice(signal),
    h('form.card.filters', { onsubmit }, field('Registrations below', input), h('button', 'Show'), curlButton(() => '/v1/targets' + escapePath(folder))),
    errors, cards)

  /** @type {Listing | null} */
  let listing = null
  const draw = () => render(cards, listing && serviceCards(folder, listing))
  const ageing = setInterval(draw, 1000)
  signal.addEventListener('abort', () => clearInterval(ageing))
  follow(folder, signal, async (/** @type {string} */ zxid) => {
    listing = await readRegistrations(folder, { signal, headers: { 'Aviary-Min-Zxid': zxid || null } })
    render(errors)
    draw()
    // Each round reads the whole folder.
    await sleep(500, signal)
  }, (/** @type {Error} */ error) => render(errors, failure(error)))
}
