// Why a node is not healthy, what a held node would lose, and the administrator's decision.

import { hasRole, news, ownToken, repeat, request, state, urls } from './api.js'
import { curlButton } from './curl.js'
import { stepsWarning } from './diff.js'
import { ask, button, field, h, render, row, table } from './dom.js'
import { plural, size } from './format.js'
import { lostWritesTable, pendingLoss, reportedLoss } from './lost-writes.js'
import { download } from './transfer.js'

const levels = { healthy: 'good', repairing: 'warning', stranded: 'critical', held: 'critical', down: 'critical', foreign: 'critical', unknown: 'warning' }

const causes = {
  electing: 'The node is electing: it has no leader yet.',
  synchronizing: 'The node gets the writes that it has missed.',
  empty: 'The node has no data, and waits for a leader that sends them.',
  'lost-data': 'The node has lost a part of its data, and waits for a leader that sends them.',
  'no-quorum': 'The node reaches too few of the others. Start them, or repair the network.',
  'no-space': 'The node’s disk is full. The node comes back by itself when there is room.',
  'other-ensemble': 'The node and the others have the data of different ensembles.',
  'other-name': 'The node’s data do not belong to the configured cluster.id.',
  'would-lose': 'The node has committed writes that the others do not have. To join them, it would have to discard these writes.',
}

const labelOf = ({ state, cause }) => state !== 'stranded' && cause !== 'electing' ? state : cause === 'no-space' ? 'disk full' : 'electing'

export function showRecovery(main, signal) {
  const cards = state.cluster.members.map(({ id }) => nodeCard(id, signal))
  main.append(
    h('section.summary', h('div', h('h1', 'Recovery'),
      h('p', 'Nodes repair themselves. A node is held, and waits for you, only if a repair would discard too much. ', h('a', { href: '#/help/docs/operations/recovery.md' }, 'Read the manual'))),
      curlButton(() => '/v1/recovery')),
    h('div.stack', cards))
}

/** The state comes from the page's own node. The member itself only adds details, if it can be asked. */
function nodeCard(id, signal) {
  const card = h('section.card.recovering')
  let details = {}
  const draw = () => render(card, nodeView(id, details))
  repeat(signal, 1500, async () => {
    // Sending a refused token again and again would count as guessing.
    if (details.refused !== ownToken()) details = await readDetails(id, signal)
    draw()
  }, error => {
    details = [401, 403].includes(error.status) ? { refused: ownToken() } : {}
    draw()
  })
  news.addEventListener('change', draw, { signal })
  draw()
  return card
}

/** A member's state and its cause, as far as /v1/cluster tells them. */
function reportedStatus(id) {
  const member = state.cluster.members.find(each => each.id === id)
  if (!state.isConnected) return { state: 'unknown', cause: 'This page reaches no node.' }
  if (!member) return { state: 'down', cause: 'The node is no longer a member.' }
  if (id === state.nodeID) return state.cluster.recovery
  const { role, phase, up, foreign, alarms } = member
  if (role === 'down' && !up) return { state: 'down', cause: `The node does not answer node ${state.nodeID}.` }
  if (alarms.includes('held')) return { state: 'held', cause: 'The node is held, because joining would discard data.' }
  if (foreign) return { state: 'foreign', cause: 'other-ensemble' }
  if (role === 'down') return { state: 'unknown', cause: `The node runs, but has not told its state to node ${state.nodeID}.` }
  if (role !== 'looking') return (phase ?? 'broadcast') === 'broadcast' ? { state: 'healthy' } : { state: 'repairing', cause: 'synchronizing' }
  if (alarms.includes('no-space')) return { state: 'stranded', cause: 'no-space' }
  const lacksQuorum = state.cluster.recovery.cause === 'no-quorum'
  return { state: lacksQuorum ? 'stranded' : 'repairing', cause: alarms.includes('lost-data') ? 'lost-data' : 'electing' }
}

/** Another program could listen at the address of a dead or foreign node, and would get the token. */
const needsDetails = id => state.isConnected && !['healthy', 'down', 'foreign'].includes(reportedStatus(id).state)

async function readDetails(id, pageSignal) {
  // The proxy chooses the node itself, so it refuses these requests.
  if (!needsDetails(id) || state.isProxied) return {}
  const options = { signal: AbortSignal.any([pageSignal, AbortSignal.timeout(3000)]) }
  if (!hasRole('admin')) return { status: (await requestAt(id, 'cluster', options)).json.recovery }
  const { json: status } = await requestAt(id, 'recovery', options)
  if (status.state !== 'held') return { status }
  return { status, report: (await requestAt(id, 'recovery/report', options)).json }
}

/** Sends a request that only this member can answer. */
async function requestAt(id, target, options) {
  if (!urls.has(id)) throw new Error('This node’s HTTP address is not known.')
  const answer = await request(target, { ...options, node: urls.get(id) })
  if (Number(answer.headers.get('Aviary-Node')) !== id) throw new Error('Another node has answered in its place, probably through a load balancer.')
  return answer
}

const commandsFor = id => [
  h('p', `On the machine of node ${id} or in its pod, these commands show what it would lose, rescue these writes, and discard its data. `,
    'Use ', h('code', 'sudo'), ' for the package, or ', h('code', '--dir'), ' for a node in a folder of its own.'),
  h('pre.value', 'aviary recovery\naviary recovery rescue\naviary recovery approve'),
]

/** Throws the error again, with the command that does the same work. */
function referToCommand(error, id, action) {
  throw new Error(`This page cannot do that. Run “aviary recovery ${action}” on the machine of node ${id}, or in its pod. (${error.message})`)
}

function nodeView(id, details) {
  const { status = reportedStatus(id), report, refused } = needsDetails(id) ? details : {}
  const received = status.progress?.receivedBytes
  const held = state.cluster.members.find(member => member.id !== id && member.alarms.includes('held'))
  const takesPart = 'The node takes part in the ensemble.' + (held ? ` It may lack writes that only node ${held.id} has.` : '')
  const view = [
    h('header', h('h2', `Node ${id}`), h(`span.pill.${levels[status.state]}`, { 'data-state': status.state }, labelOf(status))),
    h('p', causes[status.cause] ?? status.cause ?? takesPart, received && ` It has received ${size(received)}.`),
  ]
  if (status.state !== 'held') return view
  const stake = pendingLoss(state.cluster.members.find(member => member.id === id)?.wouldLose)
  if (!hasRole('admin')) return [view, stake, h('p.notice.warning', 'Sign in as an administrator to decide.'), commandsFor(id)]
  const ownPage = refused !== undefined && h('p', 'It does not accept your token. ', h('a', { href: `${urls.get(id)}/#/recovery` }, 'Open its own dashboard'))
  if (!report) return [view, stake, ownPage, commandsFor(id)]
  return [
    view,
    h('div.decision', reportedLoss(report), h('div.actions', { 'data-key': report.digest },
      button('Rescue these writes', () => askToRescue(id).catch(error => referToCommand(error, id, 'rescue')), { class: 'primary' }),
      button('Discard…', () => askToReplace(id, report), { class: 'risky' }))),
    lostWritesTable(report),
  ]
}

/** Creates the znodes that only the held node has, and overwrites nothing. */
async function askToRescue(id) {
  const candidates = state.cluster.members.filter(member => member.id !== id && !member.foreign && member.phase === 'broadcast' && urls.has(member.id))
  const healthy = candidates.find(member => member.id === state.nodeID) ?? candidates[0]
  if (!healthy) throw new Error('It reaches no healthy node.')
  const { text: body } = await requestAt(id, 'recovery/tree', { patience: 600_000 })
  const send = (query, headers) => request('tree/', {
    node: urls.get(healthy.id), method: 'PUT', body, headers, onlyReads: query.dryRun, patience: 600_000, query: { onConflict: 'skip', ...query },
  })
  const { json: { counts, create, kept, fits }, tag } = await send({ dryRun: true }).catch(error => {
    throw error.status === 401 ? new Error(`Node ${healthy.id} does not know your token.`) : error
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
      !fits && stepsWarning(),
    ],
    action: fits ? 'Rescue' : 'Rescue in steps',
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
    submit: ({ reason }) => requestAt(id, 'recovery/flag', {
      method: 'PUT', headers: { 'If-Match': `"${report.digest}"` }, body: { reason: reason.value },
    }).catch(error => referToCommand(error, id, 'approve')),
  })
}
