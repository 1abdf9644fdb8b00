// The answer of /v1/cluster/timeline, and its summary: what has failed first, and for how long writes stopped.

import { h } from './dom.js'
import { count } from './format.js'
import { clockTime, timeSpan } from './time-axis.js'

/** @typedef {{ time: number } & Record<string, number | null>} Sample */
/** @typedef {{ time: number, kind: string, text: string }} Incident */
/** @typedef {{ from: number, to: number, state: string }} Span */
/** @typedef {{ member: number, spans: Span[] }} Lane */
/** @typedef {{ from: number, to: number | null, durationMs: number, cutOff: boolean }} Outage */

/**
 * @typedef {object} Timeline
 * @property {number} now The node's clock. The browser's may differ.
 * @property {number} knownSince The beginning of the oldest record.
 * @property {Sample[]} samples
 * @property {Incident[]} incidents
 * @property {Lane[]} lanes
 * @property {Outage[]} outages
 * @property {{ time: number }[]} elections
 * @property {{ from: number, to: number }[]} unknown
 */

export const sampleMs = 5000
const hourMs = 3_600_000

/**
 * @param {Omit<Timeline, 'knownSince'>} json
 * @returns {Timeline}
 */
export function timelineOf({ now, samples, incidents, lanes, outages, elections, unknown }) {
  const beginnings = lanes.map(lane => lane.spans[0]?.from ?? now)
  const knownSince = Math.max(now - hourMs, Math.min(samples[0]?.time ?? now, ...beginnings))
  return { now, knownSince, samples, incidents, lanes, outages, elections, unknown }
}

/**
 * The load of the last second. The newest sample is a mean, and would show failures after an outage.
 * @param {import('./member-card.js').Member[]} members
 * @param {Timeline} timeline
 * @returns {Sample}
 */
export function presentSample(members, { now, samples }) {
  const sum = (/** @type {string} */ name) => members.reduce((total, { traffic }) => total + (traffic?.[name] ?? 0), 0)
  const summed = ['readsPerSecond', 'writesPerSecond', 'failedReadsPerSecond', 'failedWritesPerSecond', 'waiting']
  return { ...samples.at(-1), ...Object.fromEntries(summed.map(name => [name, sum(name)])), time: now }
}

/**
 * The member that first went down or was held, after it had worked. A member that has not
 * started yet has not failed.
 * @param {Timeline} timeline
 * @returns {{ member: number, time: number } | undefined}
 */
function firstFailure({ lanes, now }) {
  const hasFailed = (/** @type {Span} */ span) => span.state === 'down' || span.state === 'held'
  return lanes
    .flatMap(({ member, spans }) => spans
      .filter((span, index) => index > 0 && hasFailed(span) && !hasFailed(spans[index - 1]) && span.from > now - hourMs)
      .map(span => ({ member, time: span.from })))
    .sort((a, b) => a.time - b.time)[0]
}

/** @param {string} name @param {string} value @param {string} note @param {boolean} [isLasting] */
const fact = (name, value, note, isLasting = false) =>
  h('div', { 'data-key': name.replace('*', '') }, h('dt', name), h(isLasting ? 'dd.failed' : 'dd', value), h('dd.note', note))

/** @param {Timeline} timeline */
function outageFact({ outages, knownSince, unknown }) {
  // The caveat below the lanes explains the star.
  const name = (/** @type {{ cutOff: boolean }} */ outage) => outage.cutOff ? 'Writes stopped*' : 'Writes stopped'
  const length = (/** @type {{ from: number, durationMs: number }} */ { from, durationMs }) =>
    `for ${unknown.some(gap => gap.to === from) ? 'at least ' : ''}${timeSpan(durationMs)}`
  const lasting = outages.find(outage => outage.to === null)
  if (lasting) return fact(name(lasting), length(lasting), `since ${clockTime(lasting.from)}`, true)
  if (outages.length === 0) {
    const hasGaps = unknown.some(gap => gap.from > knownSince)
    return fact('Outages', 'none', hasGaps ? 'as far as is known' : `since ${clockTime(knownSince)}`)
  }
  const longest = outages.reduce((a, b) => b.durationMs > a.durationMs ? b : a)
  const among = outages.length > 1 ? `, longest of ${count(outages.length)}` : ''
  return fact(name(longest), length(longest), `at ${clockTime(longest.from)}${among}`)
}

/** @param {Timeline} timeline */
export function lastHourFacts(timeline) {
  // No answer has arrived yet.
  if (timeline.lanes.length === 0) return h('div.last-hour')
  const failure = firstFailure(timeline)
  const election = timeline.elections.at(-1)
  return h('div.last-hour', h('h2', 'Last hour'), h('dl.facts',
    failure && fact('Failed first', `Node ${failure.member}`, `at ${clockTime(failure.time)}`),
    outageFact(timeline),
    election && fact('Elections', count(timeline.elections.length), `last at ${clockTime(election.time)}`)))
}
