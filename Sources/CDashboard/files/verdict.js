// The words and the colour for a node's `condition`. The node decides; the dashboard only shows it.

import { plural } from './format.js'

/** @typedef {{ condition?: string, electing?: boolean, healthy: boolean, leader: number | null, failureTolerance: number }} Cluster */
/** @typedef {{ tone: string, label: string, title: string, detail: string }} Verdict `label` is for the bar, `title` for the page. */

/**
 * @param {{ cluster?: Cluster | null, isConnected?: boolean, isUnchecked?: boolean }} state
 * @returns {Verdict}
 */
export function verdictOf({ cluster, isConnected, isUnchecked }) {
  if (isUnchecked) {
    return { tone: 'critical', label: 'No leader', title: 'There is no leader', detail: 'A node answers, but cannot check your token without a leader. Start the other nodes. These are the last figures.' }
  }
  if (!cluster || !isConnected) {
    return { tone: 'critical', label: 'Not connected', title: 'No node answers', detail: 'These are the last figures. The page keeps trying.' }
  }
  const { condition, electing, leader, failureTolerance } = cluster
  const tolerance = failureTolerance ? `${plural(failureTolerance, 'node')} can fail without stopping writes.` : 'If a node fails, writes stop.'
  const detail = `Node ${leader} leads. ${tolerance}`
  if (condition === 'ok') return { tone: 'good', label: 'Healthy', title: 'Healthy', detail }
  if (condition === 'attention') return { tone: 'warning', label: 'Needs attention', title: 'Needs attention', detail }
  if (electing) return { tone: 'critical', label: 'No leader', title: 'An election has just begun', detail: 'Writes wait for the new leader.' }
  return { tone: 'critical', label: 'No leader', title: 'There is no leader', detail: 'Writes and reads fail. This page shows what its node has.' }
}
