// The answer of /v1/cluster/timeline, and its summary: what has failed first, and for how long writes stopped.

import { h } from './dom.js'
import { count } from './format.js'
import { clockTime, timeSpan } from './time-axis.js'

/** @typedef {{ time: number } & Record<string, number | null>} Sample */
/** @typedef {{ time: number, kind: string, member: number | null, text: string }} Incident */
/** @typedef {{ from: number, to: number, state: string }} Span */
/** @typedef {{ member: number, spans: Span[] }} Lane */
/** @typedef {{ from: number, to: number | null, durationMs: number, cutOff: boolean, blackout?: boolean }} Outage */
/** @typedef {{ time: number, firstTime?: number, count?: number, kind: string, zxid: string }} Change */

/**
 * @typedef {object} Timeline
 * @property {number} now The node's clock. The browser's may differ.
 * @property {number} from The beginning of the period.
 * @property {number} knownSince The beginning of the oldest record.
 * @property {number} sampleMs
 * @property {Sample[]} samples
 * @property {Incident[]} incidents
 * @property {Lane[]} lanes
 * @property {Outage[]} outages
 * @property {{ time: number, count?: number }[]} elections
 * @property {Change[]} changes
 * @property {{ from: number, to: number }[]} unknown
 */

export const hourMs = 3_600_000
/** A failure that begins this soon after another one has ended belongs to the same trouble. */
const sameTroubleMs = 10_000

/**
 * The defaults are for the time before the first answer.
 * @param {Partial<Timeline> & { now: number }} json
 * @returns {Timeline}
 */
export function timelineOf({ now, from = now - hourMs, sampleMs = 5000, samples = [], incidents = [], lanes = [], outages = [], elections = [], unknown = [], changes = [] }) {
  const beginnings = lanes.map(lane => lane.spans[0]?.from ?? now)
  const knownSince = Math.max(from, Math.min(samples[0]?.time ?? now, ...beginnings))
  return { now, from, knownSince, sampleMs, samples, incidents, lanes, outages, elections, unknown, changes }
}

/**
 * Whether programs may make such a change all day.
 * @param {Change} change
 */
export const isRoutine = ({ kind }) => ['apply', 'edit', 'message'].includes(kind)

/**
 * When the last outage, failure or unusual change was; 0 if there was none.
 * @param {Timeline} timeline
 */
export const lastTrouble = timeline => Math.max(0,
  ...timeline.outages.map(outage => outage.to ?? timeline.now),
  ...failuresOf(timeline).map(failure => failure.to),
  ...timeline.changes.filter(change => !isRoutine(change)).map(change => change.time))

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
 * The times in which members were down or held, after they had worked. A member that has not
 * started yet has not failed.
 * @param {Timeline} timeline
 * @returns {{ member: number, from: number, to: number }[]}
 */
function failuresOf({ lanes }) {
  const hasFailed = (/** @type {Span} */ span) => span.state === 'down' || span.state === 'held'
  return lanes.flatMap(({ member, spans }) => spans.flatMap((span, index) => {
    if (index === 0 || !hasFailed(span) || hasFailed(spans[index - 1])) return []
    const end = spans.findIndex((later, place) => place > index && !hasFailed(later))
    return [{ member, from: span.from, to: (spans[end - 1] ?? spans[spans.length - 1]).to }]
  })).sort((a, b) => a.from - b.from)
}

/**
 * The failure with which the latest trouble began.
 * @param {Timeline} timeline
 */
function firstFailure(timeline) {
  let [first, end] = [/** @type {ReturnType<typeof failuresOf>[0] | undefined} */ (undefined), -Infinity]
  // The nodes of a blackout know only roughly when each of them has stopped.
  const isSeen = (/** @type {{ from: number, to: number }} */ { from, to }) => !timeline.outages.some(outage =>
    outage.blackout && Math.abs(from - outage.from) <= 60_000 && to > outage.from)
  for (const failure of failuresOf(timeline).filter(isSeen)) {
    if (failure.from > end + sameTroubleMs) first = failure
    end = Math.max(end, failure.to)
  }
  return first
}

/** @param {string} name @param {string} value @param {string} note @param {boolean} [isLasting] */
const fact = (name, value, note, isLasting = false) =>
  h('div', { 'data-key': name.replace('*', '') }, h('dt', name), h(isLasting ? 'dd.failed' : 'dd', value), h('dd.note', note))

/** @param {Timeline} timeline */
function outageFact({ outages, knownSince, unknown, now }) {
  // The caveat below the lanes explains the star.
  const name = (/** @type {{ cutOff: boolean }} */ outage) => outage.cutOff ? 'Writes stopped*' : 'Writes stopped'
  const length = (/** @type {Outage} */ { from, durationMs, blackout }) =>
    `for ${blackout ? 'up to ' : unknown.some(gap => gap.to === from) ? 'at least ' : ''}${timeSpan(durationMs)}`
  const lasting = outages.find(outage => outage.to === null)
  if (lasting) return fact(name(lasting), length(lasting), `since ${clockTime(lasting.from, now)}`, true)
  if (outages.length === 0) {
    const hasGaps = unknown.some(gap => gap.from > knownSince)
    return fact('Outages', 'none', hasGaps ? 'as far as is known' : `since ${clockTime(knownSince, now)}`)
  }
  const longest = outages.reduce((a, b) => b.durationMs > a.durationMs ? b : a)
  const among = outages.length > 1 ? `, longest of ${count(outages.length)}` : ''
  return fact(name(longest), length(longest), `at ${clockTime(longest.from, now)}${among}`)
}

/** @param {Timeline} timeline @param {string} title */
export function timelineFacts(timeline, title) {
  const { now, lanes, elections } = timeline
  // No answer has arrived yet.
  if (lanes.length === 0) return h('div.last-hour')
  const failure = firstFailure(timeline)
  const election = elections.at(-1)
  return h('div.last-hour', h('h2', title), h('dl.facts',
    failure && fact('Failed first', `Node ${failure.member}`, `at ${clockTime(failure.from, now)}`),
    outageFact(timeline),
    election && fact('Elections', count(elections.reduce((sum, each) => sum + (each.count ?? 1), 0)), `last at ${clockTime(election.time, now)}`)))
}
