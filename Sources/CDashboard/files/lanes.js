// Each member's role over time, and the outages. A state has a word and a pattern besides its colour.

import { h } from './dom.js'
import { activityPill } from './member-card.js'
import { clockTime, percent, plot, timeSpan } from './time-axis.js'

/** @typedef {import('./time-axis.js').TimeAxis} TimeAxis */
/** @typedef {import('./timeline.js').Span} Span */
/** @typedef {import('./timeline.js').Timeline} Timeline */

const states = ['leading', 'following', 'electing', 'down', 'held']
/** A shorter gap between two spans is only the time between two looks. */
const shortestGapMs = 1500

const isFailure = (/** @type {string} */ state) => state === 'down' || state === 'held'

/** The fills that ensemble.css gives to the states. */
export function lanePatterns() {
  /** @param {string} state @param {string} d */
  const pattern = (state, d) =>
    h(`pattern.${state}`, { id: `${state}-fill`, width: 8, height: 8, patternUnits: 'userSpaceOnUse' }, h('rect', { width: 8, height: 8 }), h('path', { d }))
  return h('svg.patterns', { 'aria-hidden': 'true' },
    pattern('electing', 'M2 2h.1M6 6h.1'),
    pattern('down', 'M-2 2l4-4M0 8l8-8M6 10l4-4'),
    pattern('held', 'M4 0v8'))
}

export const laneLegend = () => h('ul.key-to-states', states.map(state =>
  h('li', h('svg', { 'aria-hidden': 'true' }, h(`rect.span.${state}`, { width: '100%', height: '100%', rx: 3 })), state)))

/**
 * The spans on the axis, with the gaps between them as the state `unknown`.
 * @param {Span[]} spans
 * @param {TimeAxis} axis
 * @returns {Span[]}
 */
function withGaps(spans, axis) {
  const visible = spans.filter(span => span.to > axis.from)
  const ends = [axis.from, ...visible.map(span => span.to)]
  const gaps = ends.map((from, index) => ({ from, to: visible[index]?.from ?? axis.to, state: 'unknown' }))
  return [...gaps.filter(gap => gap.to - gap.from >= Math.max(shortestGapMs, axis.lengthMs / 2400)), ...visible]
}

/** @param {Span} span @param {TimeAxis} axis */
const describe = ({ from, to, state }, axis) => `${state} from ${clockTime(from, axis.to)} for ${timeSpan(to - from)}`

/** @param {Span} span @param {TimeAxis} axis */
function bar(span, axis) {
  const { left, width } = axis.extent(span)
  const { state } = span
  const labels = isFailure(state) ? [`${state} ${timeSpan(span.to - span.from)}`, state] : [state]
  const label = labels.find(each => axis.room(each) <= width)
  return h('g', { 'data-state': state },
    h('title', describe(span, axis)),
    h(`rect.span.${state}`, { x: percent(left), width: percent(width), y: '14%', height: '72%', rx: 3 }),
    label && h(`text.${state}`, { x: percent(left + width / 2), y: '50%' }, label))
}

/**
 * @param {import('./member-card.js').Member | { id: number }} member Only the id, if it has been removed.
 * @param {Span[]} spans
 * @param {TimeAxis} axis
 */
function lane(member, spans, axis) {
  const shown = withGaps(spans, axis)
  const story = shown.filter(span => span.state !== 'unknown').map(span => describe(span, axis)).join(', ')
  // A short span is widened, so it is drawn last, on top of its neighbours. No such span hides a failure.
  const longestFirst = shown.sort((a, b) => Number(isFailure(a.state)) - Number(isFailure(b.state)) || (b.to - b.from) - (a.to - a.from))
  return h('div.row.lane', { 'data-key': member.id },
    h('div.who', h('strong', `Node ${member.id}`), 'role' in member ? activityPill(member) : h('span.pill', 'removed')),
    plot(axis, `Node ${member.id}: ${story || 'unknown'}`, longestFirst.map(span => bar(span, axis))))
}

/**
 * The length of each outage, above its shade. Where labels would overlap, the longer outage gets one.
 * @param {TimeAxis} axis
 */
function outageLabels(axis) {
  /** @type {{ middle: number, room: number, text: string }[]} */
  const placed = []
  for (const outage of [...axis.outages].sort((a, b) => b.durationMs - a.durationMs)) {
    const { left, width } = axis.extent(outage)
    const length = timeSpan(outage.durationMs) + (outage.cutOff ? '*' : '')
    const free = [`${outage.blackout ? 'down for up to' : 'no leader for'} ${length}`, length]
      .map(text => {
        const room = axis.room(text)
        return { text, room, middle: Math.min(1 - room / 2, Math.max(room / 2, left + width / 2)) }
      })
      .find(label => placed.every(other => Math.abs(other.middle - label.middle) >= (other.room + label.room) / 2))
    if (free) placed.push(free)
  }
  return h('svg.outages', placed.map(({ middle, text }) => h('text', { x: percent(middle), y: '50%' }, text)))
}

/**
 * @param {import('./member-card.js').Member[]} members
 * @param {Timeline} timeline
 * @param {TimeAxis} axis
 */
export function laneRows(members, { lanes }, axis) {
  const removed = lanes
    .filter(({ member, spans }) => !members.some(({ id }) => id === member) && spans.some(span => span.to > axis.from))
    .map(({ member }) => ({ id: member }))
  return h('div.lanes',
    axis.outages.length > 0 && h('div.row', { 'data-key': 'outages' }, h('span'), outageLabels(axis)),
    [...members, ...removed].map(member => lane(member, lanes.find(each => each.member === member.id)?.spans ?? [], axis)))
}
