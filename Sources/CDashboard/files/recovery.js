// Why a node is not healthy, what a held node would lose, and the administrator's decision.

import { hasRole, may, repeat, request, state, urls } from './api.js'
import { ask, button, facts, field, h, render, row, table } from './dom.js'
import { plural, size, time } from './format.js'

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
      h('p', 'Nodes repair themselves. A node is held, and waits for you, only if a repair would discard too much.'))),
    h('div.stack', cards))
}

async function nodeView(id, heading, pageSignal) {
  // Another program could listen at the address of a dead node, and would get the token.
  const { role, up } = state.cluster.members.find(member => member.id === id)
  if (role === 'down' && !up) throw new Error('The node does not answer.')
  if (!urls.has(id)) throw new Error('This node’s HTTP address is not known.')
  const options = { node: urls.get(id), signal: AbortSignal.any([pageSignal, AbortSignal.timeout(3000)]) }
  const { json, nodeID } = await request(hasRole('admin') ? 'recovery' : 'cluster', options)
  if (nodeID !== id) throw new Error('Another node has answered in its place, probably through a load balancer.')
  const status = hasRole('admin') ? json : json.recovery
  const received = status.progress?.receivedBytes
  const view = [
    heading(levels[status.state], status.state),
    h('p', causes[status.cause] ?? status.cause ?? 'The node takes part in the ensemble.', received && ` It has received ${size(received)}.`),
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
    may('admin') ? h('div.actions', button('Replace its data…', () => askToReplace(id, report), { class: 'risky', 'data-key': report.digest })) : signIn,
  ]
}

function askToReplace(id, report) {
  ask({
    title: `Replace the data of node ${id}?`,
    content: [
      h('p', `The node moves its data to the folder aviary-detached, and gets the data of the others. It discards ${report.lost == null ? 'everything' : plural(report.lost, 'transaction')}. If its data are the right ones, do not do this; follow docs/operations/recovery.md.`),
      field('Reason, for the audit log', h('input', { name: 'reason', required: true })),
    ],
    action: 'Replace its data',
    isDangerous: true,
    submit: ({ reason }) => request('recovery/flag', {
      node: urls.get(id), method: 'PUT', headers: { 'If-Match': `"${report.digest}"` }, body: { reason: reason.value },
    }),
  })
}
