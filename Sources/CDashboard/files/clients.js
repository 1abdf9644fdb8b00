// The card that shows who uses the ensemble.

import { repeat, request, state } from './api.js'
import { curlButton } from './curl.js'
import { failure, h, render, row, table } from './dom.js'
import { count, time } from './format.js'

/** @typedef {{ name: string, requestsPerMinute: number, refusals: number, subscriptions: number, lastUse: number }} Usage */

const mostRows = 200

/** @param {Usage} client */
const usageRow = client => row(client.name, h('div', h('b', client.name), h('div', h('small', time(client.lastUse)))),
  count(client.requestsPerMinute), count(client.refusals), count(client.subscriptions))

/** @param {AbortSignal} signal @returns {HTMLElement} */
export function clientsCard(signal) {
  const content = h('div')
  repeat(signal, 3000, async () => {
    if (!state.isConnected) return
    const { clients, missing } = (await request('clients', { signal })).json
    render(content,
      h('p.muted', 'HTTP requests at all members since their start, the busiest client first. Waits are subscriptions and long polls.',
        missing.length > 0 && ` These members have not answered: ${missing.join(', ')}.`,
        clients.length > mostRows && ` Only the first ${mostRows} are shown.`),
      table(['Name and last use', 'Per minute', 'Refused', 'Waits'], clients.slice(0, mostRows).map(usageRow)))
  }, (/** @type {Error} */ error) => render(content, failure(error)))
  return h('section.card.clients', { 'aria-label': 'Clients' }, h('header', h('h2', 'Clients'), curlButton(() => '/v1/clients')), content)
}
