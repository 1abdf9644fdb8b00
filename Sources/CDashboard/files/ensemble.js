// The page for the wall: how the ensemble is, and what has happened in the last hour, day or week.

import { news, repeat, request, state } from './api.js'
import { adviceBanners, noticeBanners } from './banners.js'
import { changeRow } from './change-marks.js'
import { chart, chartCaption, chartPlot } from './chart.js'
import { curlButton } from './curl.js'
import { button, h, render } from './dom.js'
import { eventList } from './event-list.js'
import { count, duration } from './format.js'
import { laneLegend, lanePatterns, laneRows } from './lanes.js'
import { memberCard } from './member-card.js'
import { axisLabels, TimeAxis } from './time-axis.js'
import { hourMs, lastTrouble, presentSample, timelineFacts, timelineOf } from './timeline.js'
import { verdictOf } from './verdict.js'

/** @typedef {import('./chart.js').Chart} Chart */
/** @typedef {import('./timeline.js').Timeline} Timeline */

/** Further banners go below the lanes, so that the lanes stay on the first screen. */
const mostBannersAbove = 2

/** @typedef {{ label: string, ms: number, since: string, title: string, isLong: boolean }} Period */

/** @type {Period} */
const hour = { label: '1 hour', ms: hourMs, since: '1h', title: 'Last hour', isLong: false }
/** @type {Period} */
const day = { label: '1 day', ms: 24 * hourMs, since: '1d', title: 'Last day', isLong: true }
/** @type {Period} */
const week = { label: '1 week', ms: 168 * hourMs, since: '7d', title: 'Last week', isLong: true }
const periods = [{ ...hour, label: '5 min', ms: 300_000 }, { ...hour, label: '15 min', ms: 900_000 }, hour, day, week]

/** The picture of a long period changes slowly. */
const longPauseMs = 10_000

/**
 * A node's rate includes its failed requests.
 * @param {string} title
 * @param {string} all
 * @param {string} failed
 * @returns {Chart}
 */
const rateChart = (title, all, failed) => ({
  title,
  format: count,
  series: [
    { value: sample => Math.max(0, (sample[all] ?? 0) - (sample[failed] ?? 0)) },
    { value: sample => sample[failed], label: 'failed', isFailure: true },
  ],
})

const writes = rateChart('Writes per second', 'writesPerSecond', 'failedWritesPerSecond')

/** @type {Chart[]} */
const smallCharts = [
  rateChart('Reads per second', 'readsPerSecond', 'failedReadsPerSecond'),
  {
    title: 'Latency, slowest node',
    format: us => duration(us / 1000),
    series: [{ value: sample => sample.p50Us, label: 'p50' }, { value: sample => sample.p99Us, label: 'p99' }],
  },
  { title: 'Waiting requests', format: count, series: [{ value: sample => sample.waiting }] },
  { title: 'Fullest disk', format: percent => `${Math.round(percent)} %`, leastTop: 100, series: [{ value: sample => sample.diskPercent }] },
]

/** @param {HTMLElement} main @param {AbortSignal} signal */
export function showEnsemble(main, signal) {
  let timeline = timelineOf({ now: Date.now() })
  /** @type {Period | null} Null until the first answer. */
  let period = null
  /** Until the viewer chooses a period, the page shows the shortest one that has the last trouble. */
  let isChosen = false
  let wasWell = false
  let loadedAt = 0
  /** @type {number | null} The pointer's place on the time axis, from 0 to 1. */
  let pointer = null

  /** @param {number | null} share */
  function point(share) {
    pointer = share
    draw()
  }

  /**
   * @param {Period} wanted
   * @returns {Promise<Timeline>}
   */
  const read = wanted => request('cluster/timeline', { signal, query: wanted.isLong ? { since: wanted.since } : {} })
    .then(({ json }) => timelineOf(json))

  async function load() {
    const isWell = state.cluster?.condition === 'ok'
    if (!isChosen && wasWell && !isWell) period = hour
    wasWell = isWell
    if (!period) {
      const whole = await read(week)
      period ??= [hour, day, week].find(each => lastTrouble(whole) > whole.now - each.ms) ?? hour
    }
    const wanted = period
    if (wanted.isLong && Date.now() - loadedAt < longPauseMs) return
    const answer = await read(wanted)
    if (wanted.since !== period.since) return
    [timeline, loadedAt] = [answer, Date.now()]
    draw()
  }

  /** @param {Period} each */
  const periodButton = each => button(each.label, () => {
    [period, isChosen, loadedAt] = [each, true, 0]
    draw()
    // The summary already says when no node answers.
    load().catch(() => {})
  }, { 'aria-pressed': String(each === (period ?? hour)) })

  /** @param {string} selector of a plot, whose width decides which labels fit */
  const axisFor = selector => new TimeAxis({
    timeline, periodMs: (period ?? hour).ms, pointer, point,
    widthRem: (main.querySelector(selector)?.clientWidth ?? 0) / parseFloat(getComputedStyle(document.documentElement).fontSize),
  })

  function draw() {
    const { cluster } = state
    // After a sign-out, this page hears the change before it is ended.
    if (!cluster) return
    const problems = adviceBanners(cluster.advice ?? [], cluster.members)
    const load = { samples: timeline.samples, sampleMs: timeline.sampleMs, present: presentSample(cluster.members, timeline) }
    const wide = axisFor('.story .plot')
    const narrow = axisFor('.charts .plot')
    const shown = period ?? hour
    const events = eventList(timeline, shown, signal)
    render(main,
      summary(timeline, shown.title),
      h('div.advice', problems.slice(0, mostBannersAbove)),
      h('section.card.story', { 'aria-label': 'Roles and writes over time' },
        h('header', h('h2', 'Roles over time'), laneLegend(), h('div.choice', { role: 'group', 'aria-label': 'Period' }, periods.map(periodButton))),
        lanePatterns(),
        laneRows(cluster.members, timeline, wide),
        changeRow(timeline.changes, wide, signal),
        h('figure.row.chart', chartCaption(writes, load, wide), chartPlot(writes, load, wide)),
        h('div.row', h('span'), axisLabels(wide)),
        caveat(timeline)),
      // On a long axis, events are too close together to tell the story alone.
      shown.isLong && events,
      h('div.advice', problems.slice(mostBannersAbove), noticeBanners(cluster.notices ?? [])),
      h('section.members', { 'aria-label': 'Members' }, cluster.members.map(memberCard)),
      h('section.charts', { 'aria-label': 'Charts' }, smallCharts.map(each => chart(each, load, narrow))),
      !shown.isLong && events)
  }

  // The summary already says when no node answers.
  repeat(signal, 2500, load, () => {})
  news.addEventListener('change', draw, { signal })
  addEventListener('resize', draw, { signal })
  draw()
}

/** @param {Timeline} timeline @param {string} period */
function summary(timeline, period) {
  const { tone, title, detail } = verdictOf(state)
  return h(`section.summary.verdict.${tone}`,
    h('div', h('h1', title), h('p', detail)),
    state.isConnected ? timelineFacts(timeline, period) : h('div.last-hour'),
    curlButton(() => '/v1/cluster'))
}

/** @param {Timeline} timeline */
function caveat({ outages }) {
  return outages.some(outage => outage.cutOff) && h('small', '* Seen by a node that reached no majority. If the network was split, the other nodes may have taken writes.')
}
