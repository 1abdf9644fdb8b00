// A node's advice as banners. Problems with the same remedy share one.

import { h } from './dom.js'
import { withLinks } from './prose.js'

/** @typedef {{ member: number | null, severity: string, problem: string, action: string }} Advice */

/**
 * @param {Advice[]} advice The critical problems come first.
 * @param {import('./member-card.js').Member[]} members
 * @returns {HTMLElement[]}
 */
export function banners(advice, members) {
  const held = new Set(members.filter(member => member.alarms.includes('held')).map(member => member.id))
  return [...new Set(advice.map(each => each.action))].map(action => {
    const joined = advice.filter(each => each.action === action)
    const needsDecision = joined.some(({ member, severity }) => severity === 'critical' && member !== null && held.has(member))
    return h(`div.notice.banner.${joined[0].severity}`,
      h('p', h('strong', [...new Set(joined.map(each => each.problem))].join(' ')), ' ', h('span', withLinks(action))),
      needsDecision && h('a.decide', { href: '#/recovery' }, 'Open Recovery'))
  })
}
