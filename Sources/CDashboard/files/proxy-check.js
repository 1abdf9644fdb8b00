// Names the cause if a proxy makes the node take this page for a foreign one.

import { news, readZnodes, state, subtrees } from './api.js'
import { h } from './dom.js'

/** A browser adds `Origin` to a POST, but not to a GET. So a read by POST shows whether changes would pass. */
const isOriginRefused = () => readZnodes([subtrees()[0]], {})
  .then(() => false, error => error.status === 403 && Boolean(error.problem.detail?.startsWith('Web pages of this origin')))

const notice = () => h('aside.proxy', { 'aria-label': 'Proxy' }, h('p.notice.critical',
  h('strong', 'A proxy changes the header Host.'),
  ` The node takes ${location.origin} for a foreign site, so changes and some views fail. In nginx, add `,
  h('code', 'proxy_set_header Host $http_host;'), ` The nodes' setting http.hosts must then allow ${location.hostname}. `,
  h('a', { href: '#/help/docs/reference/proxies.md#the-dashboard-behind-a-proxy' }, 'Read the manual')))

/**
 * Checks once, as soon as the page is connected.
 * @param {HTMLElement} main The warning goes before it.
 */
export function checkProxy(main) {
  news.addEventListener('change', async function check() {
    if (!state.isConnected) return
    news.removeEventListener('change', check)
    if (await isOriginRefused()) main.before(notice())
  })
}
