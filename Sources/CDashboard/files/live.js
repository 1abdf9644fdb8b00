// Changes as they happen; sessions, their ephemerals, and locks.

import { hasRole, repeat, request, state } from './api.js'
import { button, empty, failure, field, h, render, row, table } from './dom.js'
import { count, duration, escapePath, parentPath, plural, preview, time, treeLink } from './format.js'

const types = ['created', 'changed', 'deleted', 'acl']
const [mostEvents, mostSessions, mostLocks] = [100, 50, 20]

const link = path => h('a.path', { href: treeLink(path) }, path)

export function showLive(main, signal) {
  const [locks, sessions] = [h('div'), h('div')]
  main.append(h('h1.hidden', 'Live'), h('div.columns.wide',
    eventsPanel(signal),
    h('div.stack', h('section.card', h('h2', 'Locks and elections'), locks), h('section.card', h('h2', 'Sessions'), sessions))))
  if (!hasRole('admin')) {
    for (const part of [locks, sessions]) render(part, empty('Sign in as an administrator to see these.'))
    return
  }
  repeat(signal, 1500, async () => {
    const all = (await request('sessions', { signal })).json.sessions
    render(sessions, sessionTable(all))
    render(locks, await lockList(all, signal))
  }, error => render(sessions, failure(error)))
}

function eventsPanel(signal) {
  const [list, status, errors] = [h('div.events'), h('span.muted'), h('div')]
  let following
  let isPaused = false
  const form = h('form.filters', { onsubmit: event => event.preventDefault(), onchange: follow },
    field('At or below', h('input', { name: 'path', value: state.user.subtree ?? '/', spellcheck: 'false' })),
    field('Path or value contains', h('input', { name: 'text', type: 'search' })),
    h('div.types', types.map(name => h('label', h('input', { type: 'checkbox', name, checked: true }), ' ', name))))
  const pause = button('Pause', () => {
    isPaused = !isPaused
    pause.textContent = isPaused ? 'Continue' : 'Pause'
  })

  function follow() {
    following?.abort()
    following = new AbortController()
    const ended = AbortSignal.any([signal, following.signal])
    const { elements } = form
    const [path, text] = [elements.path.value || '/', elements.text.value]
    const wanted = types.filter(name => elements[name].checked)
    const matches = event => wanted.includes(event.type) && (event.path.includes(text) || event.text?.includes(text))
    let [since, seen, rows] = [null, 0, []]
    const draw = () => {
      render(status, plural(seen, 'event'))
      if (isPaused) return
      render(list, rows.length
        ? table(['Time', 'Change', 'Znode', 'Value'], rows.map(cells => eventRow(...cells)))
        : empty('Waiting for changes. Try ', h('code', 'aviary set /greeting hello')))
    }
    repeat(ended, 200, async () => {
      const query = { path, scope: 'subtree', include: 'value', limit: 5000, since, wait: since && '2s' }
      const { json } = await request('events', { signal: ended, query })
      const events = json.events.filter(matches)
      seen += events.length
      const newest = events.slice(-mostEvents).reverse().map(
        (event, n) => [seen - n, timeOf(event), event.type, event.path, preview(event)])
      rows = newest.concat(rows).slice(0, mostEvents)
      since = json.next
      render(errors)
      draw()
    }, error => {
      // The history no longer has the events after the cursor.
      if (error.status === 410) since = null
      render(errors, failure(error))
    })
  }

  follow()
  return h('section.card', h('header', h('h2', 'Events'), h('div.actions', status, pause)), form, errors, list)
}

/** Only an event with a new value has its own time. */
const timeOf = event => time(['created', 'changed'].includes(event.type) ? event.stat.mtime : Date.now()).slice(11)

const eventRow = (number, moment, type, path, value) =>
  row(`${number}`, moment, h(`span.tag.${type}`, type), link(path), h('span.preview', value))

function sessionTable(sessions) {
  const isOfNode = ({ ephemerals }) => ephemerals.some(path => path.startsWith('/aviary/nodes/'))
  const ofClients = sessions.filter(session => !isOfNode(session)).sort((a, b) => b.ephemerals.length - a.ephemerals.length)
  if (!ofClients.length) return empty('No client has a session.')
  return [
    table(['Session', 'Timeout', 'Ephemerals'], ofClients.slice(0, mostSessions).map(({ id, timeoutMs, ephemerals, ephemeralsOmitted }) => row(
      id, h('code', id), duration(timeoutMs),
      ephemeralsOmitted ? 'too long to list' : [ephemerals.slice(0, 5).map(link), more(ephemerals.length - 5)]))),
    more(ofClients.length - mostSessions),
  ]
}

const more = number => number > 0 && h('p.muted', `and ${count(number)} more`)

/** Each entry of a lock is an ephemeral. So the sessions show which locks are in use. */
async function lockList(sessions, signal) {
  const entries = sessions.flatMap(session => session.ephemerals).filter(path => /__r?lock__-?\d{10}$/.test(path))
  const paths = [...new Set(entries.map(parentPath))].sort()
  if (!paths.length) return empty('No lock is held.')
  const locks = []
  for (const path of paths.slice(0, mostLocks)) {
    const lock = await request('locks' + escapePath(path), { signal }).then(
      answer => answer.json, error => error.status < 500 ? { holders: [], queue: [] } : Promise.reject(error))
    const contenders = [...lock.holders, ...lock.queue]
    const rows = contenders.slice(0, 8).map((entry, n) => row(
      entry.token, n < lock.holders.length ? h('span.tag.created', 'holds') : h('span.tag', 'waits'),
      preview(entry) || h('code', entry.session), time(entry.since).slice(11)))
    locks.push(h('div', { 'data-key': path }, h('h3', link(path)), table(['State', 'Client', 'Since'], rows), more(contenders.length - 8)))
  }
  return [locks, more(paths.length - mostLocks)]
}
