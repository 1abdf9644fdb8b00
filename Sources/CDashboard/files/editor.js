// Edits a value, or a folder as one document. Nothing is saved before its difference was shown.

// Loaded with the page, because the node that has served it may be gone later.
import './codemirror.js'
import './codemirror-json.js'
import './codemirror-yaml.js'
import { follow, request } from './api.js'
import { difference, editList } from './diff.js'
import { readDocument, writeDocument } from './documents.js'
import { button, h, render } from './dom.js'
import { bytesOf, escapePath, hex, indentJSON, parseHex } from './format.js'
import { planEdit } from './keys.js'
import { askToWrite } from './message.js'
import { rebase } from './rebase.js'

/** @typedef {{ text?: string, base64?: string, tag: string }} Version */
/**
 * @typedef {object} Subject
 * @property {string} hint
 * @property {boolean} [merges] Whether a save keeps the keys that another client has changed.
 * @property {string} text
 * @property {Version} seen
 * @property {() => Promise<Version>} read
 * @property {(text: string, present: Version) => Promise<unknown>} review Gives the difference.
 * @property {(text: string, present: Version) => Promise<unknown>} save
 */

const missing = '"0"'
const condition = (/** @type {Version} */ { tag }) => tag === missing ? { 'If-None-Match': '*' } : { 'If-Match': tag }
const orMissing = (/** @type {any} */ error) => error.code === 'no-node' ? { text: '', tag: missing } : Promise.reject(error)

/** @param {string} path */
export async function editValue(path) {
  const target = 'znodes' + escapePath(path)
  const read = () => request(target).then(({ json }) => ({ ...json, tag: `"${json.stat.mzxid}"` }), orMissing)
  const seen = await read()
  const ends = new Set(seen.text?.match(/\r\n?|\n/g))
  // An editor makes all line ends equal.
  const isHex = seen.base64 || ends.size > 1 || ends.has('\r')
  const valueOf = (/** @type {string} */ text) => isHex ? parseHex(text) : ends.has('\r\n') ? text.replace(/\n/g, '\r\n') : text
  const shown = (/** @type {Version} */ version) => isHex ? hex(bytesOf(version)) : version.text?.replace(/\r\n/g, '\n') ?? ''
  const plan = async (/** @type {string} */ text, /** @type {any} */ present) =>
    !isHex && present.stat ? planEdit(path, present, `${valueOf(text)}`) : null
  return edit(path, {
    seen, read, text: shown(seen),
    hint: isHex ? 'The bytes, as hex digits.' : ends.has('\r\n') ? 'The Windows line ends are kept.' : '',
    review: async (text, present) => {
      const warning = (await plan(text, present))?.warning
      const changes = difference({ text: shown(present) }, { text: isHex ? hex(parseHex(text)) : text })
      return warning ? h('div', h('p.notice.warning', warning), changes) : changes
    },
    save: async (text, present) => (await plan(text, present))?.save() ?? request(target, { method: 'PUT', body: valueOf(text), headers: condition(present) }),
  })
}

/** @param {string} path */
export async function editDocument(path) {
  const read = () => readDocument(path).then(({ text, tag }) => ({ text, tag }), orMissing)
  const put = (/** @type {string} */ body, /** @type {Version} */ present, dryRun = false) =>
    writeDocument('PUT', path, present.text && present.tag !== seen.tag ? rebase(seen.text || '{}', body, present.text) : body, { dryRun, headers: condition(present) })
  const seen = await read()
  return edit(path, {
    seen, read, save: put, merges: true, text: indentJSON(seen.text) ?? '{}',
    hint: 'Each member is a znode. A member that you remove is deleted.',
    review: async (text, present) => editList((await put(text, present, true)).json),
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
  let present = subject.seen
  /** @type {{ text: string, over: Version } | null} What the shown difference is about. */
  let reviewed = null

  /** @param {{ text: string, over: Version } | null} what @param {unknown} [view] */
  function setReviewed(what, view) {
    reviewed = what
    render(review, what && [h('h3', 'Saving makes these changes:'), view])
    dialog.querySelector('.primary').textContent = what ? 'Save' : 'Review'
    if (what) review.scrollIntoView({ block: 'nearest' })
  }

  async function lookForChange() {
    const now = await subject.read()
    if (now.tag === present.tag) return
    present = now
    setReviewed(null)
    render(conflict,
      h('p.notice.warning', `Another client has ${now.tag === missing ? 'deleted' : 'changed'} this meanwhile. ${subject.merges && now.tag !== missing ? 'Its change stays, except in the keys that you edit' : 'If you save, you overwrite its change'}:`),
      difference(subject.seen, now))
  }

  async function submit() {
    try {
      if (reviewed) return await subject.save(reviewed.text, reviewed.over)
      await lookForChange()
      const [text, over] = [editor.getValue(), present]
      const view = await subject.review(text, over)
      if (text === editor.getValue()) setReviewed({ text, over }, view)
      return false
    } catch (error) {
      if (/** @type {any} */ (error).status !== 412) throw error
      setReviewed(null)
      await lookForChange()
      throw new Error('Another client was faster, so nothing was saved. Review your change again.')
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
  follow(path, end.signal, lookForChange, () => {})
}
