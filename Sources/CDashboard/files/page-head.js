// The top of a page: its title, and the warning that its data may be out of date.

import { news, state } from './api.js'
import { h, render } from './dom.js'

/** @param {string} title @param {string} purpose @returns {HTMLElement} */
export const pageTitle = (title, purpose) => h('div.summary', h('div', h('h1', title), h('p', purpose)))

/** Why the page's node may lack changes; null if it has them all. */
function outdatedCause() {
  if (!state.isConnected) return 'No node answers.'
  if (state.cluster.recovery.state === 'held') return `Node ${state.nodeID} is held.`
  if (!state.cluster.healthy) return 'There is no leader.'
  const isBehind = state.cluster.members.some((/** @type {{ id: number, behind: boolean }} */ member) => member.id === state.nodeID && member.behind)
  return state.cluster.recovery.state === 'healthy' && !isBehind ? null : `Node ${state.nodeID} is catching up.`
}

/**
 * An element that is empty while the data are current. The style sheet mutes the page's states while it is not.
 * @param {AbortSignal} signal
 * @returns {HTMLElement}
 */
export function outdatedNotice(signal) {
  const element = h('div')
  const draw = () => {
    const cause = outdatedCause()
    render(element, cause && h('p.notice.critical.outdated', h('strong', cause),
      ' This page may show old data, and changes may fail. ', h('a', { href: '#/ensemble' }, 'See what is wrong')))
  }
  news.addEventListener('change', draw, { signal })
  draw()
  return element
}
