// The top of a page: its title, and the warning that its data may be out of date.

import { news, outdatedCause } from './api.js'
import { h, render } from './dom.js'

/** @param {string} title @param {string} purpose @returns {HTMLElement} */
export const pageTitle = (title, purpose) => h('div.summary', h('div', h('h1', title), h('p', purpose)))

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
