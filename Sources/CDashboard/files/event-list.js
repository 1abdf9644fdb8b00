// The timeline in words: incidents, outages and people's changes, the newest first.

import { changeText, showChanges } from './change-marks.js'
import { curlButton } from './curl.js'
import { button, h } from './dom.js'
import { time } from './format.js'
import { timeSpan } from './time-axis.js'
import { isRoutine } from './timeline.js'

/** @typedef {import('./timeline.js').Timeline} Timeline */
/** @typedef {import('./timeline.js').Change} Change */
/** @typedef {import('./timeline.js').Incident} Incident */

/** @type {Record<string, string>} */
const tones = { election: 'changed', failure: 'critical', outage: 'critical', repair: 'good' }
/** More routine changes than these are one line for each kind. */
const mostRoutineLines = 10

/**
 * @param {Change[]} changes
 * @returns {Change[][]}
 */
function linesOf(changes) {
  const routine = changes.filter(isRoutine)
  if (routine.length <= mostRoutineLines) return changes.map(change => [change])
  const kinds = [...new Set(routine.map(change => change.kind))]
  return [...changes.filter(change => !isRoutine(change)).map(change => [change]), ...kinds.map(kind => routine.filter(change => change.kind === kind))]
}

/**
 * The members' failures and changes, and the last case of each alarm. The lanes show elections and repairs.
 * @param {Incident[]} incidents
 */
function mainIncidents(incidents) {
  const nameOf = (/** @type {Incident} */ { text }) => text.split(' ').at(-1)
  const alarms = incidents.filter(incident => incident.kind === 'alarm')
  const lastAlarms = [...new Set(alarms.map(nameOf))].map(name => {
    const cases = alarms.filter(alarm => nameOf(alarm) === name)
    const last = cases[cases.length - 1]
    return { ...last, text: last.text + (cases.length > 1 ? ` (last of ${cases.length})` : '') }
  })
  return [...incidents.filter(({ kind, member }) => member != null && (kind === 'failure' || kind === 'members')), ...lastAlarms]
}

/**
 * @param {Timeline} timeline
 * @param {{ since: string, isLong: boolean }} period
 * @param {AbortSignal} signal
 */
export function eventList({ incidents, outages, changes }, { since, isLong }, signal) {
  const entries = [
    ...isLong ? mainIncidents(incidents) : incidents,
    ...outages.filter(outage => isLong || outage.blackout).map(({ from, durationMs, blackout }) => ({
      time: from, kind: 'outage',
      text: blackout ? `Too few nodes were running, for up to ${timeSpan(durationMs)}.` : `Writes stopped for ${timeSpan(durationMs)}.`,
    })),
    // The incidents say more about a change of the members.
    ...linesOf(changes.filter(change => change.kind !== 'members')).map(group => {
      const last = group[group.length - 1]
      const text = changeText({ ...last, count: group.reduce((sum, change) => sum + (change.count ?? 1), 0) })
      const show = button('Show', () => showChanges(group, signal), { 'data-key': `${group[0].zxid} ${last.zxid}`, 'aria-label': `Show the ${last.kind} ${last.zxid}` })
      return { time: last.time, kind: last.kind, text: [text, ' ', show] }
    }),
  ].sort((a, b) => a.time - b.time).reverse()
  return h('section.card', { 'data-key': 'events' }, h('header', h('h2', 'Events'), curlButton(() => '/v1/cluster/timeline' + (isLong ? `?since=${since}` : ''))),
    h(isLong ? 'div.timeline.long' : 'div.timeline', { tabindex: 0 }, h('ol', entries.map(entry =>
      h('li', h('span.muted', time(entry.time)), h(`span.tag.${tones[entry.kind] ?? 'warning'}`, entry.kind), h('span', entry.text))))))
}
