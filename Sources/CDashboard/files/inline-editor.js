// Edits a value of one line where it stands in its folder.

import { request } from './api.js'
import { difference } from './diff.js'
import { button, failure, h, render } from './dom.js'
import { editValue } from './editor.js'
import { escapePath } from './format.js'
import { isPlainLine } from './invisible.js'
import { valueSaver } from './keys.js'
import { explained, messageInput } from './message.js'

const mostCharacters = 200

/**
 * Gives the form. For a value that a field of one line could damage, it opens the full editor instead.
 * @param {string} path
 * @param {() => void} close
 * @returns {Promise<HTMLElement | void>}
 */
export async function inlineEditor(path, close) {
  const target = 'znodes' + escapePath(path)
  let { json: present } = await request(target)
  const text = present.text ?? ''
  if (present.base64 || text.length > mostCharacters || !isPlainLine(text)) return editValue(path)

  const [changes, errors] = [h('div'), h('div')]
  const input = h('input', { value: text, 'aria-label': `Value of ${path}`, autocomplete: 'off', spellcheck: 'false', oninput: compare })
  const message = messageInput()
  let isSaving = false
  const saveValue = valueSaver(path)

  function compare() {
    render(changes, input.value !== present.text && difference(present, { text: input.value }))
  }

  async function save() {
    if (input.value === present.text) return
    try {
      await explained(message, () => saveValue(input.value, { 'If-Match': `"${present.stat.mzxid}"` }))
    } catch (error) {
      if (/** @type {any} */ (error).status !== 412) throw error
      present = (await request(target)).json
      compare()
      throw new Error('Another client has changed this meanwhile, so nothing was saved. Save again to overwrite its change.')
    }
  }

  /** @param {Event} event */
  async function onsubmit(event) {
    event.preventDefault()
    if (isSaving) return
    isSaving = true
    await save().then(close, error => render(errors, failure(error)))
    isSaving = false
  }

  const onkeydown = (/** @type {KeyboardEvent} */ event) => event.key === 'Escape' && close()
  return h('form', { onsubmit, onkeydown }, input, message, h('button.primary', 'Save'), button('Cancel', close), changes, errors)
}
