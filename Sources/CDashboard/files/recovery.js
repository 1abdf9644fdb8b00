// Why a node is not healthy, what a held node would lose, and the administrator's decision.

import { hasRole, may, repeat, request, state, urls } from './api.js'
import { curlButton } from './curl.js'
import { ask, button, facts, field, h, render, row, table } from './dom.js'
import { plural, size, time } from './format.js'
import { download } from './transfer.js'

const levels = { healthy: 'good', repairing: 'warning', stranded: 'critical', held: 'critical' }

const causes = {
  electing: 'The node looks for a leader.',
  synchronizing: 'The node gets the writes that it has missed.',
  empty: 'The node has no data, and waits for a leader that sends them.',
  'lost-data': 'The node has lost a part of its data, and waits for a leader that sends them.',
  'no-quorum': 'The node reaches too few of the others. Start them, or repair the network.',
  'no-space': 'The node’s disk is full. The node comes back by itself when there is room.',
  'other-ensemble': 'The node and the others have the data of different ensembles.',
  'other-name': 'The node’s data do not belong to the configured cluster.id.',
  'would-lose': 'The node has committed writes that the others do not have. To join them, it would have to discard these writes.',
}

export function showRecovery(main, signal) {
  const cards = state.cluster.members.map(({ id }) => {
    const card = h('section.card.recovering')
    const heading = (level, label) => h('header', h('h2', `Node ${id}`), h(`span.pill.${level}`, label))
    repeat(signal, 1500, async () => render(card, await nodeView(id, heading, signal)), error => render(card,
      heading('critical', 'unknown'), h('p', error.message, ' ', urls.has(id) && h('a', { href: `${urls.get(id)}/#/recovery` }, 'Open its own dashboard'))))
    return card
  })
  main.append(
    h('section.summary', h('div', h('h1', 'Recovery'),
      h('p', 'Nodes repair themselves. A node is held, and waits for you, only if a repair would discard too much. ', h('a', { href: '#/help/recovery' }, 'Read the manual'))),
      curlButton(() => '/v1/recovery')),
    h('div.stack', cards))
}

async function nodeView(id, heading, pageSignal) {
  // Another program could listen at the address of a dead node, and would get the token.
  const { role, up } = state.cluster.members.find(member => member.id === id)
  if (role === 'down' && !up) throw new Error('The node does not answer.')
  if (!urls.has(id)) throw new Error('This node’s HTTP address is not known.')
  const options = { node: urls.get(id), signal: AbortSignal.any([pageSignal, AbortSignal.timeout(3000)]) }
  const { json, headers } = await request(hasRole('admin') ? 'recovery' : 'cluster', options)
  if (Number(headers.get('Aviary-Node')) !== id) throw new Error('Another node has answered in its place, probably through a load balancer.')
  const status = hasRole('admin') ? json : json.recovery
  const received = status.progress?.receivedBytes
  const held = state.cluster.members.find(member => member.id !== id && member.alarms.includes('held'))
  const takesPart = 'The node takes part in the ensemble.' + (held ? ` It may lack writes that only node ${held.id} has.` : '')
  const view = [
    heading(levels[status.state], status.state),
    h('p', causes[status.cause] ?? status.cause ?? takesPart, received && ` It has received ${size(received)}.`),
  ]
  if (status.state !== 'held') return view
  const signIn = h('p.notice.warning', 'Sign in as an administrator to decide.')
  if (!hasRole('admin')) return [view, signIn]
  const { json: report } = await request('recovery/report', options)
  const lost = report.transactions.filter(each => each.paths.length).reverse()
  return [
    view,
    facts({
      'Would lose': report.lost == null ? 'all its data' : plural(report.lost, 'transaction'),
      'Its last transaction': h('code', report.mine),
      ...report.common && { 'Last in common': h('code', report.common) },
    }),
    lost.length > 0 && h('div.versions', table(['Transaction', 'Time', 'Znodes'], lost.map(
      each => row(each.zxid, h('code', each.zxid), time(each.time), h('code', each.paths.join(', ')))))),
    may('admin') ? h('div.actions',
      button('Rescue these writes', () => askToRescue(id), { class: 'primary' }),
      button('Discard…', () => askToReplace(id, report), { class: 'risky', 'data-key': report.digest })) : signIn,
  ]
}

/** Creates the znodes that only the held node has, and overwrites nothing. */
async function askToRescue(id) {
  const healthy = state.cluster.members.find(member => member.id !== id && member.phase === 'broadcast' && urls.has(member.id))
  const command = 'Use the command aviary recovery rescue.'
  if (!healthy) throw new Error(`This page reaches no healthy node. ${command}`)
  const { text: body } = await request('recovery/tree', { node: urls.get(id), patience: 600_000 })
  const send = (query, headers) => request('tree/', {
    node: urls.get(healthy.id), method: 'PUT', body, headers, onlyReads: query.dryRun, patience: 600_000, query: { onConflict: 'skip', ...query },
  })
  const { json: { counts, create, kept, fits }, tag } = await send({ dryRun: true }).catch(error => {
    throw error.status === 401 ? new Error(`Node ${healthy.id} does not know your token. ${command} It takes two tokens.`) : error
  })
  const conflicts = counts.kept > 0 && h('p.notice.warning', `${plural(counts.kept, 'znode')} with another value in the ensemble will not be overwritten. `,
    button('Download the held node’s values', () => download(`node-${id}.ndjson`, body)))
  const rows = (verb, znodes) => znodes.map(({ path }) => row(path, verb, h('code', path)))
  const submit = async () => {
    const { json } = await send({ atomic: `${fits}` }, { 'If-Match': tag })
    ask({ title: 'Rescued', content: [h('p', `${plural(json.created, 'znode')} created. Node ${id} stays held until you discard its data.`), conflicts] })
  }
  ask({
    title: `Rescue the writes of node ${id}`,
    content: [
      h('p', `This creates ${plural(counts.create, 'znode')} through node ${healthy.id}. Deletions are not repeated.`), conflicts,
      table(['Will', 'Znode'], [rows('conflict', kept), rows('create', create)]),
    ],
    action: 'Rescue',
    submit: counts.create > 0 && submit,
  })
}

function askToReplace(id, report) {
  ask({
    title: `Discard the data of node ${id}?`,
    content: [
      h('p', `The node moves its data to the folder aviary-detached, and gets the data of the others. It discards ${report.lost == null ? 'everything' : plural(report.lost, 'transaction')}. If you need these writes, rescue them first.`),
      field('Reason, for the audit log', h('input', { name: 'reason', required: true })),
    ],
    action: 'Discard',
    isDangerous: true,
    submit: ({ reason }) => request('recovery/flag', {
      node: urls.get(id), method: 'PUT', headers: { 'If-Match': `"${report.digest}"` }, body: { reason: reason.value },
    }),
  })
}
