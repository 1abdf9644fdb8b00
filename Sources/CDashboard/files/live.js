// Changes as they happen; sessions, their ephemerals, and locks.

import { follow as followChanges, hasRole, maySeeHistory, repeat, request, subtrees } from './api.js'
import { curlButton } from './curl.js'
import { ask, button, empty, failure, field, h, pathLink, render, row, table } from './dom.js'
import { count, duration, escapePath, isLockEntry, parentPath, plural, preview, time } from './format.js'
import { outdatedNotice, pageTitle } from './page-head.js'

const types = ['created', 'changed', 'deleted', 'acl']
const [mostEvents, mostSessions, mostLocks] = [100, 50, 20]

const link = path => pathLink(path)

/** The name of each session's client, as far as the history knows who has created its ephemerals. */
const clients = new Map()

async function clientOf(session, path, signal) {
  if (path && !clients.has(session) && maySeeHistory(path)) {
    const { json } = await request('history', { signal, patience: 30_000, query: { path, limit: 1 } })
    if (clients.size > 10_000) clients.clear()
    clients.set(session, json.transactions.find(change => change.session === session)?.author)
  }
  return clients.get(session)
}

/** The author of each transaction after the cursor `since`, by zxid. Only the history has authors. */
async function authorsSince(since, path, signal) {
  // The events are worth showing without their authors.
  const answer = await request('history', { signal, query: { path, scope: 'subtree', since, limit: 10_000 } }).catch(() => signal.throwIfAborted())
  return new Map(answer?.json.transactions.map(change => [change.zxid, change.author]))
}

export function showLive(main, signal) {
  const [locks, sessions] = [h('div.locks'), h('div.sessions')]
  main.append(pageTitle('Live', 'Changes as they happen, and who has locks and sessions.'), outdatedNotice(signal), h('div.columns.wide',
    eventsPanel(signal),
    h('div.stack', h('section.card', h('h2', 'Locks and elections'), locks),
      h('section.card', h('header', h('h2', 'Sessions'), curlButton(() => '/v1/sessions')), sessions))))
  if (!hasRole('admin')) {
    render(sessions, empty('Sign in as an administrator to see these.'))
    // A search visits many znodes.
    return repeat(signal, 5000, async () => render(locks, await lockList(await searchEntries(signal), signal)), error => render(locks, failure(error)))
  }
  repeat(signal, 1500, async () => {
    const all = (await request('sessions', { signal })).json.sessions
    render(sessions, await sessionTable(all, signal))
    render(locks, await lockList(all.flatMap(session => session.ephemerals), signal))
  }, error => render(sessions, failure(error)))
}

/** Looks at the first 60,000 znodes of each subtree. */
async function searchEntries(signal) {
  const search = (top, name) => request('search' + escapePath(top), { signal, query: { name } })
    .then(answer => answer.json.paths, error => error.status < 500 ? [] : Promise.reject(error))
  return (await Promise.all(subtrees().flatMap(top => [search(top, 'lock__'), search(top, '_c_*')]))).flat()
}

function eventsPanel(signal) {
  const [list, status, errors] = [h('div.events'), h('span.muted'), h('div')]
  let following, draw
  let isPaused = false
  const form = h('form.filters', { onsubmit: event => event.preventDefault(), onchange: follow },
    field('At or below', h('input', { name: 'path', value: subtrees()[0], spellcheck: 'false' })),
    field('Path or value contains', h('input', { name: 'text', type: 'search' })),
    h('div.types', types.map(name => h('label', h('input', { type: 'checkbox', name, checked: true }), ' ', name))))
  const pause = button('Pause', () => {
    isPaused = !isPaused
    pause.textContent = isPaused ? 'Continue' : 'Pause'
    draw()
  })

  function follow() {
    following?.abort()
    following = new AbortController()
    const ended = AbortSignal.any([signal, following.signal])
    const { elements } = form
    const [path, text] = [elements.path.value || '/', elements.text.value]
    const wanted = types.filter(name => elements[name].checked)
    const matches = event => wanted.includes(event.type) && (event.path.includes(text) || event.text?.includes(text))
    const hasAuthors = maySeeHistory(path)
    let [since, seen, rows] = [null, 0, []]
    draw = () => {
      render(status, plural(seen, 'event'))
      if (isPaused) return
      const showsAuthors = rows.some(cells => cells.at(-1))
      render(list, rows.length
        ? table(['Time', 'Change', 'Znode', 'Value', ...showsAuthors ? ['Author'] : []], rows.map(cells => eventRow(showsAuthors, ...cells)))
        : empty('Waiting for changes. Try ', h('code', 'aviary set /greeting hello')))
    }
    followChanges(path, ended, async function read() {
      const query = { path, scope: 'subtree', include: 'value', limit: 5000, since }
      const { json } = await request('events', { signal: ended, query })
      const events = json.events.filter(matches)
      const authors = hasAuthors && events.length > 0 && await authorsSince(since, path, ended)
      seen += events.length
      const newest = events.slice(-mostEvents).reverse().map(
        (event, n) => [seen - n, timeOf(event), event.type, event.path, preview(event), authors && authors.get(event.zxid)])
      rows = newest.concat(rows).slice(0, mostEvents)
      since = json.next
      render(errors)
      draw()
      if (json.more) return read()
    }, error => {
      // The history no longer has the events after the cursor.
      if (error.status === 410) since = null
      render(errors, failure(error))
    })
  }

  follow()
  const curl = curlButton(() => `/v1/events?scope=subtree&include=value&path=${escapePath(form.elements.path.value || '/')}`, '-N', '-H', 'Accept: text/event-stream')
  return h('section.card', h('header', h('h2', 'Events'), h('div.actions', status, pause, curl)), form, errors, list)
}

const timeOf = event => time(['created', 'changed'].includes(event.type) ? event.stat.mtime : event.time).slice(11)

const eventRow = (showsAuthor, number, moment, type, path, value, author) =>
  row(`${number}`, moment, h(`span.tag.${type}`, type), link(path), h('span.preview', value), ...showsAuthor ? [h('div', author || '–')] : [])

async function sessionTable(sessions, signal) {
  const isOfNode = ({ ephemerals }) => ephemerals.some(path => path.startsWith('/aviary/nodes/'))
  const ofClients = sessions.filter(session => !isOfNode(session)).sort((a, b) => b.ephemerals.length - a.ephemerals.length)
  if (!ofClients.length) return empty('No client has a session.', sessions.length > 0 && ` The nodes themselves have ${count(sessions.length)}.`)
  const shown = ofClients.slice(0, mostSessions)
  const names = []
  for (const { id, ephemerals } of shown) names.push(await clientOf(id, ephemerals[0], signal))
  return [
    table(['Client', 'Timeout', 'Ephemerals'], shown.map(({ id, timeoutMs, ephemerals, ephemeralsOmitted }, n) => row(
      id, names[n] ? [h('div', names[n]), h('small', id)] : h('code', id), duration(timeoutMs),
      ephemeralsOmitted ? 'too long to list' : [ephemerals.slice(0, 5).map(link), more(ephemerals.length - 5)]))),
    more(ofClients.length - mostSessions),
  ]
}

const more = number => number > 0 && h('p.muted', `and ${count(number)} more`)

const askToRelease = (path, token, name) => ask({
  title: `Release ${path}?`,
  content: h('p', `The holder${name ? ` (${name})` : ''} may still be working. Its writes with a fence fail from now on, and the next client gets the lock.`),
  action: 'Release',
  isDangerous: true,
  // Only an administrator passes the lock's ACL. An owner needs the permission to delete the entry.
  submit: () => request((hasRole('admin') ? 'locks' : 'znodes') + escapePath(`${path}/${token}`), { method: 'DELETE' }),
})

/** Locks and elections have the same znodes, so one word must fit a holder and a leader. */
const contenderTag = isActive => h(isActive ? 'span.tag.created' : 'span.tag', h('span.if-outdated', 'was '), isActive ? 'active' : 'waiting')

/** Shows the locks that have an entry among these znodes. */
async function lockList(znodes, signal) {
  const entries = znodes.filter(isLockEntry)
  const paths = [...new Set(entries.map(parentPath))].sort()
  if (!paths.length) return empty('No lock is held, and no election has a leader.')
  const locks = []
  for (const path of paths.slice(0, mostLocks)) {
    const lock = await request('locks' + escapePath(path), { signal }).then(
      answer => answer.json, error => error.status < 500 ? { holders: [], queue: [] } : Promise.reject(error))
    const contenders = [...lock.holders, ...lock.queue]
    const rows = []
    for (const entry of contenders.slice(0, 8)) {
      const [holds, name] = [lock.holders.includes(entry), await clientOf(entry.session, `${path}/${entry.token}`, signal)]
      rows.push(row(entry.token, contenderTag(holds), [h('div', preview(entry) || !name && h('code', entry.session)), name && h('small', name)],
        [time(entry.since).slice(11), ' ', holds && hasRole('owner', path) && button('Release', () => askToRelease(path, entry.token, name))]))
    }
    locks.push(h('div', { 'data-key': path }, h('h3', link(path)), table(['State', 'Client', 'Since'], rows), more(contenders.length - 8)))
  }
  return [locks, more(paths.length - mostLocks)]
}
