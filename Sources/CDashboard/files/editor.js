// Edits a value, or a folder as one document. Nothing is saved before its difference was shown.

// Loaded with the page, because the node that has served it may be gone later.
import './codemirror.js'
import './codemirror-json.js'
import './codemirror-yaml.js'
import { follow, request } from './api.js'
import { difference } from './diff.js'
import { readOrEmpty, reviewDocument } from './document-review.js'
import { button, h, render } from './dom.js'
import { bytesOf, escapePath, hex, indentJSON, parseHex } from './format.js'
import { valueSaver } from './keys.js'
import { askToWrite } from './message.js'

/** @typedef {{ text?: string, base64?: string, tag: string }} Version */
/**
 * @typedef {object} Review
 * @property {unknown} view The difference.
 * @property {() => Promise<unknown>} save Fails with 412 if the difference has changed.
 */
/**
 * @typedef {object} Subject
 * @property {string} hint
 * @property {string} text
 * @property {(text: string) => Promise<Review>} review
 * @property {() => Promise<unknown>} [lookForChange] Describes a change by another client that is new since the last call.
 */

const missing = '"0"'
const condition = (/** @type {Version} */ { tag }) => tag === missing ? { 'If-None-Match': '*' } : { 'If-Match': tag }
/** The tag of the value alone, with the ensemble's name. It stays the same if a child is added. */
const valueTag = (/** @type {any} */ { stat }, /** @type {string | null} */ tag) => `"${stat.mzxid}${tag?.match(/@[0-9a-f]{8}/)?.[0] ?? ''}"`
const orMissing = (/** @type {any} */ error) => error.code === 'no-node' ? { text: '', tag: missing } : Promise.reject(error)

/** @param {string} path */
export async function editValue(path) {
  const target = 'znodes' + escapePath(path)
  const read = () => request(target).then(({ json, tag }) => ({ ...json, tag: valueTag(json, tag) }), orMissing)
  const seen = await read()
  const ends = new Set(seen.text?.match(/\r\n?|\n/g))
  // An editor makes all line ends equal.
  const isHex = seen.base64 || ends.size > 1 || ends.has('\r')
  const valueOf = (/** @type {string} */ text) => isHex ? parseHex(text) : ends.has('\r\n') ? text.replace(/\n/g, '\r\n') : text
  const shown = (/** @type {Version} */ version) => isHex ? hex(bytesOf(version)) : version.text?.replace(/\r\n/g, '\n') ?? ''
  const saveValue = valueSaver(path)
  let present = seen
  return edit(path, {
    text: shown(seen),
    hint: isHex ? 'The bytes, as hex digits.' : ends.has('\r\n') ? 'The Windows line ends are kept.' : '',
    async lookForChange() {
      const now = await read()
      if (now.tag === present.tag) return null
      present = now
      return [h('p.notice.warning', `Another client has ${now.tag === missing ? 'deleted' : 'changed'} this meanwhile. If you save, you overwrite its change:`), difference(seen, now)]
    },
    async review(text) {
      const over = present
      return {
        view: difference({ text: shown(over) }, { text: isHex ? hex(parseHex(text)) : text }),
        save: () => saveValue(valueOf(text), condition(over)),
      }
    },
  })
}

/** @param {string} path */
export async function editDocument(path) {
  const seen = await readOrEmpty(path) || '{}'
  return edit(path, {
    text: indentJSON(seen) ?? '{}',
    hint: 'Each member is a znode. A member that you remove is deleted.',
    review: text => reviewDocument(path, seen, text),
  })
}

/** @param {string} text */
function jsonFault(text) {
  // Neither `[section]` nor `{{name}}` is meant as JSON.
  if (!/^\s*(\{(?!\{)|\[\s*(["\d[{\]-]|$))/.test(text)) return ''
  try {
    JSON.parse(text.trimStart())
    return ''
  } catch (error) {
    return `This is not valid JSON. ${/** @type {Error} */ (error).message}`
  }
}

/** @param {string} path @param {Subject} subject */
function edit(path, subject) {
  const [area, warning, conflict, review] = [h('div'), h('div'), h('div'), h('div')]
  const end = new AbortController()
  /** @type {Review | null} */
  let reviewed = null

  /** @param {Review | null} shown */
  function setReviewed(shown) {
    reviewed = shown
    render(review, shown && [h('h3', 'Saving makes these changes:'), shown.view])
    dialog.querySelector('.primary').textContent = shown ? 'Save' : 'Review'
    if (shown) review.scrollIntoView({ block: 'nearest' })
  }

  async function lookForChange() {
    const change = await subject.lookForChange?.()
    if (!change) return
    setReviewed(null)
    render(conflict, change)
  }

  async function showReview() {
    setReviewed(null)
    await lookForChange()
    const text = editor.getValue()
    const result = await subject.review(text)
    if (text === editor.getValue()) setReviewed(result)
    return false
  }

  async function submit() {
    if (!reviewed) return showReview()
    try {
      return await reviewed.save()
    } catch (error) {
      if (/** @type {any} */ (error).status !== 412) throw error
      await showReview()
      throw new Error('Another client was faster, so nothing was saved. Check the new difference, and save again.')
    }
  }

  function check() {
    const [text, fault] = [editor.getValue(), jsonFault(editor.getValue())]
    const mode = /^\s*[{[]/.test(text) ? 'application/json' : /^[\w.-]+:\s/m.test(text) ? 'yaml' : 'null'
    if (editor.getOption('mode') !== mode) editor.setOption('mode', mode)
    format.disabled = mode !== 'application/json' || Boolean(fault)
    render(warning, fault ? h('p.notice.warning', fault) : null)
    setReviewed(null)
  }

  const isChanged = () => editor.getValue() !== subject.text
  const format = button('Format', () => editor.setValue(indentJSON(editor.getValue()) ?? editor.getValue()))
  const dialog = askToWrite({
    title: `Edit ${path}`, action: 'Review', submit, mayClose: () => !isChanged() || confirm('Discard your changes?'),
    content: [h('div.pager', h('span', subject.hint), format), area, warning, conflict, review],
  })
  dialog.classList.add('editor')
  const editor = /** @type {any} */ (window).CodeMirror(area, {
    value: subject.text, lineNumbers: true, lineWrapping: true, theme: 'aviary', screenReaderLabel: 'Value', autofocus: true,
    extraKeys: { Tab: false, 'Shift-Tab': false, 'Ctrl-Enter': () => dialog.querySelector('.primary').click() },
  })
  editor.on('changes', check)
  check()
  dialog.addEventListener('close', () => end.abort())
  addEventListener('beforeunload', event => { if (isChanged()) event.preventDefault() }, { signal: end.signal })
  // A failure here shows at the review.
  if (subject.lookForChange) follow(path, end.signal, lookForChange, () => {})
}
