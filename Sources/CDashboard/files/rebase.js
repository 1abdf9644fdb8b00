// Carries the edits of a document over to a newer state of it.

const scalar = /"(?:[^"\\]|\\.)*"|-?\d[\d.e+-]*/gi

/**
 * Marks strings with `s`, and makes numbers strings with `n`, so that `1.10` keeps its spelling.
 * @param {string} text
 */
const parse = text => JSON.parse(text.replace(scalar, word => word[0] === '"' ? `"s${word.slice(1)}` : `"n${word}"`))

/** @param {unknown} marked */
const print = marked => JSON.stringify(marked).replace(scalar, word => word[1] === 's' ? `"${word.slice(2)}` : word.slice(2, -1))

/** @param {any} value */
const isFolder = value => value?.constructor === Object && !('s/base64' in value)

/** @param {any} base @param {any} ours @param {any} theirs @returns {unknown} Undefined for a deleted key. */
function merge(base, ours, theirs) {
  if (JSON.stringify(ours) === JSON.stringify(base)) return theirs
  if (theirs === undefined && isFolder(base) && isFolder(ours)) return merge(base, ours, {})
  if (!isFolder(ours) || !isFolder(theirs)) return ours
  return Object.fromEntries(Object.keys({ ...ours, ...theirs }).map(key => [key, merge(base?.[key], ours[key], theirs[key])]))
}

/**
 * `present`, with the keys that differ between `seen` and `edited`. All are JSON.
 * @param {string} seen
 * @param {string} edited
 * @param {string} present
 */
export function rebase(seen, edited, present) {
  // A mistake must be reported with its place in the text that was typed.
  JSON.parse(edited)
  return print(merge(parse(seen), parse(edited), parse(present)))
}
