// Makes elements. Data only ever become text nodes and attribute values, never HTML.
// Invisible characters in a string are shown as escapes. A `Text` node stays as it is.

import { treeLink } from './format.js'
import { revealLine, revealText } from './invisible.js'

const svgTags = new Set(['svg', 'g', 'path', 'line', 'rect', 'text', 'title', 'pattern'])

/**
 * Makes an element: `h('a.big', {href: '#'}, 'text')`. The attributes may be left out. An attribute
 * whose name begins with `on` is a listener. Null and false are left out everywhere.
 * @returns {any}
 */
export function h(selector, ...content) {
  const [tag, ...classes] = selector.split('.')
  const element = svgTags.has(tag)
    ? document.createElementNS('http://www.w3.org/2000/svg', tag)
    : document.createElement(tag)
  if (classes.length) element.classList.add(...classes)
  const attributes = content[0]?.constructor === Object ? content.shift() : {}
  for (const [name, value] of Object.entries(attributes)) {
    if (name.startsWith('on')) element.addEventListener(name.slice(2), value)
    else if (value !== false && value != null) element.setAttribute(name, value === true ? '' : value)
  }
  element.append(...present(content))
  return element
}

const present = content => content.flat(Infinity).filter(each => each != null && each !== false)
  .flatMap(each => typeof each === 'string' ? revealText(each) : each)

/**
 * Changes the content of an element to `content`. Nodes that exist already are kept and updated, so
 * that the focus, the selection and the scroll position survive. A kept element also keeps its
 * listeners. So elements with different listeners must differ in `data-key`.
 */
export function render(parent, ...content) {
  const wanted = present(content).map(each => each instanceof Node ? each : new Text(each))
  const keys = new Set(wanted.map(each => each.dataset?.key))
  for (const old of [...parent.children]) if (old.dataset.key && !keys.has(old.dataset.key)) old.remove()
  wanted.forEach((next, index) => {
    const old = parent.childNodes[index]
    if (old === next) return
    if (old?.nodeName !== next.nodeName || old.dataset?.key !== next.dataset?.key) {
      parent.insertBefore(next, old ?? null)
    } else if (next instanceof Text) {
      if (old.data !== next.data) old.data = next.data
    } else if (!old.isEqualNode(next)) {
      for (const { name } of [...old.attributes]) if (!next.hasAttribute(name)) old.removeAttribute(name)
      for (const { name, value } of next.attributes) old.setAttribute(name, value)
      render(old, [...next.childNodes])
    }
  })
  while (parent.childNodes.length > wanted.length) parent.lastChild.remove()
}

/** If the action fails, a dialog says why. A second click during the action does nothing. */
export function button(label, action, attributes = {}) {
  let isBusy = false
  const onclick = async () => {
    if (isBusy) return
    isBusy = true
    try {
      await action()
    } catch (error) {
      ask({ title: label, content: failure(error) })
    }
    isBusy = false
  }
  return h('button', { type: 'button', 'data-key': label, onclick, ...attributes }, label)
}

export const pathLink = (path, text = path) => h('a.path', { href: treeLink(path) }, revealLine(text))

export const field = (label, input, hint) =>
  h('label.field', h('span', label), input, hint && h('small', hint))

export const table = (heads, rows) =>
  h('div.scroll', { tabindex: 0 },
    h('table', h('thead', h('tr', heads.map(head => h('th', { scope: 'col' }, head)))), h('tbody', rows)))

export const row = (key, ...cells) => h('tr', { 'data-key': key }, cells.map(cell => h('td', cell)))

/** A list of names and values. */
export const facts = pairs =>
  h('dl.facts', Object.entries(pairs).map(([name, value]) => h('div', h('dt', name), h('dd', value ?? '–'))))

export const empty = (...text) => h('p.empty', text)

const outcomes = { 'not-applied': 'Nothing was changed.', applied: 'Changes were made.', unknown: 'The change may or may not have been made. The history will show it.' }

/**
 * What has happened, what has become of a write, and where the remedy is.
 * @param {any} error
 */
export function failure({ code, message, problem, isWrite, outcome }) {
  const cause = code !== 'unavailable' ? message : problem.summary ?? 'The node does not answer.'
  const [href, advice] = { unavailable: ['#/ensemble', 'See what is wrong'], 'no-space': ['#/help/docs/operations/recovery.md#writes-are-refused', 'How to make room'] }[code] ?? []
  const onclick = event => event.target.closest('dialog')?.dispatchEvent(new Event('cancel'))
  return h('p.notice.critical', { role: 'alert' }, problem?.path && `${problem.path}: `, cause,
    isWrite && !cause.includes(outcomes[outcome]) && ` ${outcomes[outcome]}`, href && [' ', h('a', { href, onclick }, advice)])
}

/**
 * Shows a form in a dialog. `submit` gets the form's elements. If it throws, the dialog stays open
 * and shows the error. It also stays open if `submit` returns false. Without `submit`, the dialog can
 * only be closed.
 * @param {any} options
 */
export function ask({ title, content, action, isDangerous = false, submit, mayClose = () => true }) {
  const errors = h('div')
  const confirm = submit && h(isDangerous ? 'button.danger' : 'button.primary', action)
  const onsubmit = async event => {
    event.preventDefault()
    // A disabled button would lose the focus.
    if (confirm.ariaDisabled) return
    confirm.ariaDisabled = 'true'
    render(errors)
    try {
      if (await submit(event.target.elements) !== false) dialog.close()
    } catch (error) {
      render(errors, failure(error))
      errors.scrollIntoView({ block: 'nearest' })
    }
    confirm.ariaDisabled = null
  }
  const oncancel = event => {
    event?.preventDefault()
    if (mayClose()) dialog.close()
  }
  // A browser lets a page refuse `cancel` only once in a row.
  const onkeydown = event => event.key === 'Escape' && oncancel(event)
  const cancel = button(submit ? 'Cancel' : 'Close', oncancel)
  const dialog = h('dialog', { 'aria-label': title, oncancel, onkeydown, onclose: () => dialog.remove() },
    h('form', { onsubmit }, h('h2', title), content, errors, h('div.actions', cancel, confirm)))
  document.body.append(dialog)
  dialog.showModal()
  return dialog
}
