// Makes elements. Data only ever become text nodes and attribute values, never HTML.

const svgTags = new Set(['svg', 'path', 'line'])

/**
 * Makes an element: `h('a.big', {href: '#'}, 'text')`. The attributes may be left out. An attribute
 * whose name begins with `on` is a listener. Null and false are left out everywhere.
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

export const button = (label, onclick, attributes = {}) =>
  h('button', { type: 'button', 'data-key': label, onclick, ...attributes }, label)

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

export const failure = error => h('p.notice.critical', { role: 'alert' }, error.message)

/**
 * Shows a form in a dialog. `submit` gets the form's elements. If it throws, the dialog stays open
 * and shows the error. Without `submit`, the dialog can only be closed.
 */
export function ask({ title, content, action, isDangerous = false, submit }) {
  const errors = h('div')
  const confirm = submit && h(isDangerous ? 'button.danger' : 'button.primary', action)
  const onsubmit = async event => {
    event.preventDefault()
    confirm.disabled = true
    try {
      await submit(event.target.elements)
      dialog.close()
    } catch (error) {
      render(errors, failure(error))
    }
    confirm.disabled = false
  }
  const cancel = button(submit ? 'Cancel' : 'Close', () => dialog.close())
  const dialog = h('dialog', { 'aria-label': title, onclose: () => dialog.remove() },
    h('form', { onsubmit }, h('h2', title), content, errors, h('div.actions', cancel, confirm)))
  document.body.append(dialog)
  dialog.showModal()
  return dialog
}
