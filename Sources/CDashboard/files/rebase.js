// Finds the edits of a document, and carries them over to a newer state of it.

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

/** @param {unknown} one @param {unknown} other */
const isSame = (one, other) => JSON.stringify(one) === JSON.stringify(other)

/** @param {any} base @param {any} ours @param {any} theirs @returns {unknown} Undefined for a deleted key. */
function merge(base, ours, theirs) {
  if (isSame(ours, base)) return theirs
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

/**
 * The merge patch (RFC 7396) from `seen` to `edited`. Null if no patch can say it: `null` in a patch
 * is either a value or a deletion, and a plain value has no keys.
 * @param {string} seen
 * @param {string} edited
 * @returns {{ text: string, deletes: boolean } | null}
 */
export function mergePatch(seen, edited) {
  JSON.parse(edited)
  let deletes = false
  let storesNull = false

  /** @param {any} base @param {any} ours @returns {unknown} */
  function between(base, ours) {
    if (!isFolder(ours)) {
      deletes ||= ours === undefined || isFolder(base)
      storesNull ||= ours === null
      return ours ?? null
    }
    const old = isFolder(base) ? base : {}
    return Object.fromEntries(Object.keys({ ...old, ...ours }).filter(key => !isSame(old[key], ours[key])).map(key => [key, between(old[key], ours[key])]))
  }

  const [base, ours] = [parse(seen), parse(edited)]
  const text = print(between(base, ours))
  return isFolder(base) && isFolder(ours) && !(deletes && storesNull) ? { text, deletes } : null
}

/**
 * The keys, such as `db/host`, that `edited` and `present` have changed in different ways since `seen`.
 * @param {string} seen
 * @param {string} edited
 * @param {string} present
 */
export function contestedKeys(seen, edited, present) {
  /** @param {any} base @param {any} ours @param {any} theirs @param {string[]} names @returns {string[]} */
  function find(base, ours, theirs, names) {
    if (isSame(ours, base) || isSame(theirs, base) || isSame(theirs, ours)) return []
    if (![base, ours, theirs].every(each => each === undefined || isFolder(each))) return [names.join('/') || 'the value']
    // A deleted folder takes along the keys that another client has added.
    const added = ours === undefined ? Object.keys(theirs).filter(key => !(key in base)) : []
    return [
      ...added.map(key => [...names, key.slice(1)].join('/')),
      ...Object.keys({ ...base, ...ours }).flatMap(key => find(base?.[key], ours?.[key], theirs?.[key], [...names, key.slice(1)])),
    ]
  }
  return find(parse(seen), parse(edited), parse(present), [])
}
