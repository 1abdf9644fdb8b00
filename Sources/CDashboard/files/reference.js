// The HTTP reference, from the node's OpenAPI document.

import { request, state } from './api.js'
import { exampleOf } from './curl-example.js'
import { curlButton, exampleButton } from './curl.js'
import { failure, h, render, row, table } from './dom.js'
import { inline, markdown } from './prose.js'

const methods = ['get', 'head', 'put', 'post', 'patch', 'delete']

/** @param {HTMLElement} main @param {AbortSignal} signal */
export function showReference(main, signal) {
  const list = h('div.stack.operations')
  const filter = h('input', { type: 'search', placeholder: 'Filter…', 'aria-label': 'Filter the operations', oninput })
  function oninput() {
    const wanted = filter.value.toLowerCase()
    for (const entry of list.querySelectorAll('.operation')) entry.hidden = !entry.firstChild.textContent.toLowerCase().includes(wanted)
    for (const group of list.querySelectorAll('.card')) group.hidden = !group.querySelector('.operation:not([hidden])')
  }
  main.append(h('section.summary', h('div', h('h1', 'HTTP API'), h('p', 'Any node answers any request.')), curlButton(() => '/v1/openapi.json')), filter, list)
  request('openapi.json', { signal }).then(({ json }) => {
    render(list, groups(json))
    oninput()
  }, error => render(list, failure(error)))
}

/**
 * A card for each tag, in the document's order.
 * @param {any} api
 */
function groups(api) {
  /** @param {any} part @returns {any} */
  const resolved = ({ $ref, ...own } = {}) =>
    $ref ? { ...resolved($ref.split('/').slice(1).reduce((/** @type {any} */ at, /** @type {string} */ name) => at[name], api)), ...own } : own

  /** @param {any} schema @returns {any[]} The schema itself, and those that it combines. */
  const variants = schema => [resolved(schema)].flatMap(own => [own, ...(own.allOf ?? own.oneOf ?? own.anyOf ?? []).flatMap(variants)])

  /** @param {any} schema */
  const typeOf = schema => [...new Set(variants(schema).flatMap(each => each.enum ?? each.type ?? []))].join(', ')

  /** @param {any} schema @returns {unknown[]} */
  const members = (schema, prefix = '', depth = 0) => depth > 1 ? [] : variants(schema).flatMap(each => each.items
    ? members(each.items, prefix.replace(/\.?$/, '[].'), depth)
    : Object.entries(each.properties ?? {}).flatMap(([name, member]) => [
      row(prefix + name, h('code', prefix + name), typeOf(member), inline(member.description)), ...members(member, `${prefix}${name}.`, depth + 1),
    ]))

  /** @param {string} title @param {any} message */
  const body = (title, message) => Object.entries(resolved(message).content ?? {}).map(([type, { schema }]) => [
    h('p', h('strong', title), ' ', h('code', type), ' ', inline(resolved(schema).description)),
    members(schema).length > 0 && table(['Member', 'Type', 'Meaning'], members(schema)),
  ])

  /** @param {string} address @param {string} method @param {any} operation @param {any[]} common */
  function details(address, method, operation, common = []) {
    const parameters = [...operation.parameters ?? [], ...common].map(each => resolved(each))
    const requestBody = operation.requestBody && resolved(operation.requestBody)
    const example = () => exampleOf({ node: state.node, address, method, parameters, body: requestBody })
    return h('div.prose',
      markdown(operation.description), exampleButton(example),
      parameters.length > 0 && table(['Parameter', 'Type', 'Meaning'], parameters.map(each =>
        row(each.name, [h('code', each.name), h('small', ` ${each.in}${each.required ? ', required' : ''}`)], typeOf(each.schema), inline(each.description)))),
      body('Body', operation.requestBody),
      table(['Status', 'Meaning'], Object.entries(operation.responses).map(([status, answer]) => row(status, status, inline(resolved(answer).description)))),
      body('Answer', operation.responses[200] ?? operation.responses[201]))
  }

  /** @param {(operation: any) => boolean} isWanted */
  const rows = isWanted => Object.entries(api.paths).flatMap(([address, item]) => methods.filter(name => item[name] && isWanted(item[name])).map(name => {
    const method = name.toUpperCase()
    const ontoggle = (/** @type {any} */ { target }) => target.children.length > 1 || target.append(details(address, method, item[name], item.parameters))
    const tone = { GET: 'created', HEAD: 'created', DELETE: 'deleted' }[method] ?? 'acl'
    return h('details.operation', { ontoggle }, h('summary', h(`span.tag.${tone}`, method), ' ', h('code', address), ' ', h('span.muted', inline(item[name].summary))))
  }))

  /** @param {any} tag */
  const group = ({ name, description, 'x-displayName': title = name }) => h('section.card', { 'aria-label': title },
    h('h2', title), h('p.muted', inline(description)), rows(each => each.tags[0] === name))

  return api.tags.map(group)
}
