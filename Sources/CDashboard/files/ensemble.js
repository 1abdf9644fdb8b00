// The page for the wall: who leads, what is wrong, and how busy the nodes are.

import { news, state } from './api.js'
import { chart } from './chart.js'
import { facts, h, render } from './dom.js'
import { count, duration, plural, size } from './format.js'

/** The figures of the last ten minutes. They are collected on every page. */
const samples = []

news.addEventListener('change', () => {
  const { cluster, isConnected } = state
  const time = Date.now()
  if (!cluster || !isConnected || time - samples.at(-1)?.time < 800) return
  const figures = key => cluster.members.map(member => member.traffic?.[key]).filter(each => each != null)
  const sum = key => figures(key).reduce((total, each) => total + each, 0)
  const slowest = key => figures(key).length ? Math.max(...figures(key)) / 1000 : null
  const disks = cluster.members.filter(member => member.disk).map(member => usedPercent(member.disk))
  samples.push({
    time, writes: sum('writesPerSecond'), reads: sum('readsPerSecond'), waiting: sum('waiting'),
    p50: slowest('p50Us'), p99: slowest('p99Us'), sessions: cluster.sessions,
    disk: disks.length ? Math.max(...disks) : null,
  })
  while (time - samples[0].time > 600_000) samples.shift()
})

const usedPercent = disk => 100 * (1 - disk.freeBytes / disk.totalBytes)

const charts = [
  { title: 'Writes per second', lines: [{ key: 'writes' }], format: count },
  { title: 'Reads per second', lines: [{ key: 'reads' }], format: count },
  { title: 'Latency, slowest node', lines: [{ key: 'p50', label: 'p50' }, { key: 'p99', label: 'p99' }], format: duration },
  { title: 'Waiting requests', lines: [{ key: 'waiting' }], format: count },
  { title: 'Sessions', lines: [{ key: 'sessions' }], format: count },
  { title: 'Fullest disk', lines: [{ key: 'disk' }], least: 100, format: percent => `${Math.round(percent)} %` },
]

export function showEnsemble(main, signal) {
  const draw = () => {
    const { cluster } = state
    render(main,
      summary(cluster),
      h('div.advice', cluster.advice.map(advice)),
      h('section.members', { 'aria-label': 'Members' }, cluster.members.map(member)),
      h('section.charts', { 'aria-label': 'Charts' }, samples.length > 0 && charts.map(each => chart({ ...each, samples }))))
  }
  news.addEventListener('change', draw, { signal })
  draw()
}

function summary(cluster) {
  const tolerance = cluster.failureTolerance
  const [level, title, detail] =
    !state.isConnected ? ['critical', 'No node answers', 'These are the last figures. The page keeps trying.']
    : !cluster.healthy ? ['critical', 'There is no leader', 'Writes fail. Reads may show old values.']
    : [
      cluster.advice.length ? 'warning' : 'good', `Node ${cluster.leader} leads`,
      tolerance ? `${plural(tolerance, 'node')} can fail without stopping writes.` : 'If a node fails, writes stop.',
    ]
  return h(`section.summary.${level}`,
    h('div', h('h1', title), h('p', detail)),
    facts({ Znodes: count(cluster.znodes), Epoch: count(cluster.epoch), 'Last transaction': h('code', cluster.zxid) }))
}

const advice = ({ severity, problem, action }) =>
  h(`p.notice.${severity}`, h('strong', problem), ' ', action)

function member({ id, role, phase, lag, lastContactMs, disk, traffic, version, addresses, alarms }) {
  const isWorking = role !== 'down' && role !== 'looking' && (phase ?? 'broadcast') === 'broadcast'
  const level = role === 'down' ? 'critical' : !isWorking || alarms.length ? 'warning' : 'good'
  const figures = role === 'down'
    ? { 'Last heard': lastContactMs == null ? 'never' : `${duration(lastContactMs)} ago`, Version: version }
    : {
      Phase: phase, Lag: lag == null ? null : count(lag),
      'Requests/s': traffic && count(traffic.readsPerSecond + traffic.writesPerSecond),
      'Disk free': disk && size(disk.freeBytes),
    }
  return h(`article.card.member.${level}`, { 'data-key': id, 'data-role': role },
    h('header', h('h2', `Node ${id}`), h(`span.pill.${role === 'leader' ? 'leader' : level}`, role)),
    h('p.address', addresses.http ?? addresses.quorum ?? '', version && role !== 'down' && ` · ${version}`),
    facts(figures))
}
