// The pages of the manual that advice refers to, and the little Markdown that they use.

import { state } from './api.js'
import { failure, h, render, row, table } from './dom.js'

const pages = ['recovery', 'members', 'disks']

/**
 * Turns the names of these pages into links, and commands into code.
 * @param {string} text
 */
export const withLinks = text => text.split(/(docs\/operations\/\w+\.md|dashboard, Recovery|`[^`]+`)/).map((part, n) => {
  if (n % 2 && part.startsWith('`')) return h('code', part.slice(1, -1))
  const page = pages.find(each => part.endsWith(`/${each}.md`))
  if (n % 2 && page) return h('a', { href: '#/help/' + page }, `the manual’s page on ${page}`)
  return part === 'dashboard, Recovery' ? h('a', { href: '#/recovery' }, 'Recovery') : part
})

/** Code and bold text. A link becomes its text. */
export const inline = (text = '') => text.replace(/\[([^\]]+)\]\([^)]+\)/g, '$1').split(/(`[^`]+`|\*\*[^*]+\*\*)/)
  .map((part, n) => n % 2 === 0 ? part : part[0] === '`' ? h('code', part.slice(1, -1)) : h('strong', part.slice(2, -2)))

export const markdown = (text = '') => text.split(/^ *```.*\n/m).map((part, n) =>
  n % 2 ? h('pre.value', part) : part.split(/\n\n+|\n(?=- |\d+\. )/).map(each => block(each.trim())))

/** @param {string} text */
function block(text) {
  const [, level, title] = text.match(/^(#{1,6}) (.*)/) ?? []
  if (level) return h(`h${level.length}`, inline(title))
  if (!text.startsWith('|')) return text && !text.startsWith('<!--') ? h('p', inline(text.replace(/^- /, '• '))) : null
  const [heads, , ...rows] = text.split('\n').map(line => line.split('|').slice(1, -1).map(cell => inline(cell)))
  return table(heads, rows.map((cells, n) => row(`${n}`, ...cells)))
}

/** @param {HTMLElement} main @param {AbortSignal} signal @param {string} address */
export function showHelp(main, signal, address) {
  fetch(`${state.node}/dashboard/${pages.find(page => address === '/' + page) ?? pages[0]}.md`, { signal }).then(answer => answer.text())
    .then(text => render(main, h('article.card.prose', markdown(text))), error => signal.aborted || render(main, failure(error)))
}
