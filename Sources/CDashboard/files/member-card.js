// One member's present role and figures.

import { facts, h } from './dom.js'
import { count, duration, size } from './format.js'

/**
 * An element of `members` in /v1/cluster.
 * @typedef {object} Member
 * @property {number} id
 * @property {string} role
 * @property {string | null} phase
 * @property {number | null} lag
 * @property {boolean} [behind]
 * @property {boolean} [foreign]
 * @property {string | null} failure
 * @property {number | null} lastContactMs
 * @property {string | null} version
 * @property {string[]} alarms
 * @property {{ http: string | null, quorum: string | null }} addresses
 * @property {{ freeBytes: number } | null} disk
 * @property {Record<string, number> | null} [traffic]
 * @property {{ cpuPercent: number, memoryBytes: number, uptimeMs: number, backupAgeMs?: number | null } | null} [process]
 */

/**
 * What the member does now, in the words of the lanes.
 * @param {Member} member
 * @returns {{ word: string, tone: string }}
 */
function activityOf({ role, phase, behind, foreign, alarms }) {
  if (foreign) return { word: 'foreign', tone: 'critical' }
  if (role === 'down') return { word: 'down', tone: 'critical' }
  if (alarms.includes('held')) return { word: 'held', tone: 'held' }
  if (role === 'looking') return { word: 'electing', tone: 'warning' }
  if (phase && phase !== 'broadcast') return { word: 'joining', tone: 'warning' }
  if (behind) return { word: 'behind', tone: 'warning' }
  if (role === 'leader') return { word: 'leading', tone: 'leader' }
  return { word: role === 'observer' ? 'observing' : 'following', tone: 'changed' }
}

/** @param {Member} member */
export function activityPill(member) {
  const { word, tone } = activityOf(member)
  return h(`span.pill.${tone}`, word)
}

/** @param {number} all @param {number} [failed] */
const rate = (all, failed = 0) => [count(Math.max(0, all - failed)), failed > 0 && h('span.failed', ` (${count(failed)} failed)`)]

/** @param {Member} member */
function figuresOf({ role, lag, lastContactMs, traffic, disk, process }) {
  if (role === 'down') return { 'Last heard': lastContactMs == null ? 'not since the asked node started' : `${duration(lastContactMs)} ago` }
  return {
    'Writes/s': traffic && rate(traffic.writesPerSecond, traffic.failedWritesPerSecond),
    'Reads/s': traffic && rate(traffic.readsPerSecond, traffic.failedReadsPerSecond),
    Lag: count(lag),
    'Disk free': disk && size(disk.freeBytes),
    CPU: process && `${process.cpuPercent} %`,
    Memory: process && size(process.memoryBytes),
    Uptime: process && duration(process.uptimeMs),
    Backup: process && (process.backupAgeMs == null ? 'none' : `${duration(process.backupAgeMs)} ago`),
  }
}

/** @param {Member} member */
export function memberCard(member) {
  const { id, role, addresses, version } = member
  const alarms = member.alarms.filter(alarm => alarm !== 'held')
  return h('article.card.member', { 'data-key': id, 'data-role': role },
    h('header',
      h('h2', `Node ${id}`),
      h('span.address', [addresses.http ?? addresses.quorum, version].filter(Boolean).join(' · ')),
      alarms.map(alarm => h('span.tag.warning', alarm)),
      activityPill(member)),
    facts(figuresOf(member)))
}
