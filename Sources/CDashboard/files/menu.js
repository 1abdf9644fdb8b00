// A row with two main buttons, and a menu of the others.

import { button, h } from './dom.js'

/**
 * Gives a function that lays out buttons. The menu stays open while its page is drawn again.
 * @param {() => void} draw
 * @param {AbortSignal} signal
 * @returns {(buttons: unknown[]) => unknown[]}
 */
export function buttonsWithMenu(draw, signal) {
  let isOpen = false
  const setOpen = (/** @type {boolean} */ wanted) => {
    if (isOpen === wanted) return
    isOpen = wanted
    draw()
  }
  addEventListener('click', event => /** @type {Element} */ (event.target).matches('.menu > button') || setOpen(false), { signal })
  addEventListener('keydown', event => event.key === 'Escape' && setOpen(false), { signal })
  return buttons => {
    const [first, second, ...others] = buttons.flat().filter(Boolean)
    return [first, second, others.length > 0 && h('div.menu', { 'data-key': 'menu' },
      button('More', () => setOpen(!isOpen), { 'aria-expanded': `${isOpen}` }), isOpen && h('div', others))]
  }
}
