// The field in which a person says why they write.

import { withMessage } from './api.js'
import { ask, field, h } from './dom.js'

/** @returns {HTMLInputElement} */
export const messageInput = () => h('input', { 'aria-label': 'Message', placeholder: 'Why? (optional)', maxlength: 256, autocomplete: 'off' })

/** @param {HTMLInputElement} input @param {() => Promise<unknown>} write */
export async function explained(input, write) {
  const { result, warning } = await withMessage(input.value.trim(), write)
  if (warning) ask({ title: 'Saved without the message', content: h('p', warning) })
  return result
}

/**
 * Like `ask`, for a dialog whose `submit` writes.
 * @param {any} options
 */
export function askToWrite({ content, submit, ...options }) {
  const input = messageInput()
  return ask({ ...options, content: [content, field('Message', input)], submit: (/** @type {unknown} */ form) => explained(input, () => submit(form)) })
}
