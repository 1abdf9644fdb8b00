// A node's advice as banners. Problems with the same remedy share one.

import { h } from './dom.js'
import { withLinks } from './prose.js'

/** @typedef {{ member: number | null, severity: string, problem: string, action: string }} Advice */

/** @param {Advice[]} advice */
const byAction = advice => [...new Set(advice.map(each => each.action))].map(action => advice.filter(each => each.action === action))

/** @param {Advice[]} joined */
const wordsOf = joined =>
  h('p', h('strong', [...new Set(joined.map(each => each.problem))].join(' ')), ' ', h('span', withLinks(joined[0].action)))

/**
 * @param {Advice[]} advice The critical problems come first.
 * @param {import('./member-card.js').Member[]} members
 * @returns {HTMLElement[]}
 */
export function adviceBanners(advice, members) {
  const held = new Set(members.filter(member => member.alarms.includes('held')).map(member => member.id))
  return byAction(advice).map(joined => {
    const needsDecision = joined.some(({ member, severity }) => severity === 'critical' && member !== null && held.has(member))
    return h(`div.notice.banner.${joined[0].severity}`, wordsOf(joined), needsDecision && h('a.decide', { href: '#/recovery' }, 'Open Recovery'))
  })
}

/**
 * A notice leaves the condition `ok`, so it has no colour of a warning.
 * @param {Advice[]} notices
 */
export const noticeBanners = notices => byAction(notices).map(joined => h('div.notice.banner.calm', h('span.tag', 'Notice'), wordsOf(joined)))
