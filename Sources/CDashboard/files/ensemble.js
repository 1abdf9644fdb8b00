// The page for the wall: how the ensemble is, and what has happened in the last hour.

import { news, repeat, request, state } from './api.js'
import { adviceBanners, noticeBanners } from './banners.js'
import { chart, chartCaption, chartPlot } from './chart.js'
import { curlButton } from './curl.js'
import { button, h, render } from './dom.js'
import { count, duration, time as dateAndTime } from './format.js'
import { laneLegend, lanePatterns, laneRows } from './lanes.js'
import { lastHourFacts, presentSample, timelineOf } from './last-hour.js'
import { memberCard } from './member-card.js'
import { axisLabels, TimeAxis } from './time-axis.js'
import { verdictOf } from './verdict.js'

/** @typedef {import('./chart.js').Chart} Chart */
/** @typedef {import('./last-hour.js').Timeline} Timeline */

/** Further banners go below the lanes, so that the lanes stay on the first screen. */
const mostBannersAbove = 2

const periods = [{ label: '5 min', ms: 300_000 }, { label: '15 min', ms: 900_000 }, { label: '1 hour', ms: 3_600_000 }]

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
  let timeline = timelineOf({ now: Date.now(), samples: [], incidents: [], lanes: [], outages: [], elections: [], unknown: [] })
  let periodMs = 3_600_000
  /** @type {number | null} The pointer's place on the time axis, from 0 to 1. */
  let pointer = null

  /** @param {number | null} share */
  function point(share) {
    pointer = share
    draw()
  }

  /** @param {{ label: string, ms: number }} period */
  const periodButton = ({ label, ms }) => button(label, () => {
    periodMs = ms
    draw()
  }, { 'aria-pressed': String(ms === periodMs) })

  /** @param {string} selector of a plot, whose width decides which labels fit */
  const axisFor = selector => new TimeAxis({
    timeline, periodMs, pointer, point,
    widthRem: (main.querySelector(selector)?.clientWidth ?? 0) / parseFloat(getComputedStyle(document.documentElement).fontSize),
  })

  function draw() {
    const { cluster } = state
    // After a sign-out, this page hears the change before it is ended.
    if (!cluster) return
    const problems = adviceBanners(cluster.advice ?? [], cluster.members)
    const load = { samples: timeline.samples, present: presentSample(cluster.members, timeline) }
    const wide = axisFor('.story .plot')
    const narrow = axisFor('.charts .plot')
    render(main,
      summary(timeline),
      h('div.advice', problems.slice(0, mostBannersAbove)),
      h('section.card.story', { 'aria-label': 'Roles and writes over time' },
        h('header', h('h2', 'Roles over time'), laneLegend(), h('div.choice', { role: 'group', 'aria-label': 'Period' }, periods.map(periodButton))),
        lanePatterns(),
        laneRows(cluster.members, timeline, wide),
        h('figure.row.chart', chartCaption(writes, load, wide), chartPlot(writes, load, wide)),
        h('div.row', h('span'), axisLabels(wide)),
        caveat(timeline)),
      h('div.advice', problems.slice(mostBannersAbove), noticeBanners(cluster.notices ?? [])),
      h('section.members', { 'aria-label': 'Members' }, cluster.members.map(memberCard)),
      h('section.charts', { 'aria-label': 'Charts' }, smallCharts.map(each => chart(each, load, narrow))),
      h('section.card', h('header', h('h2', 'Events'), curlButton(() => '/v1/cluster/timeline')),
        h('ol.timeline', { tabindex: 0 }, timeline.incidents.map(incident).reverse())))
  }

  // The summary already says when no node answers.
  repeat(signal, 2500, async () => {
    timeline = timelineOf((await request('cluster/timeline', { signal })).json)
    draw()
  }, () => {})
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

/** @type {Record<string, string>} */
const incidentTones = { election: 'changed', failure: 'critical', repair: 'good' }

/** @param {import('./last-hour.js').Incident} entry */
const incident = ({ time, kind, text }) =>
  h('li', h('span.muted', dateAndTime(time)), h(`span.tag.${incidentTones[kind] ?? 'warning'}`, kind), h('span', text))
