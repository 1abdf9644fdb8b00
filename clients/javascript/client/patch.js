// Merge patches (RFC 7396). They are applied to the text, so that numbers and names stay as they are.

const stringOrMark = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\]:,]/g

/** @param {string} text A JSON object. @returns {Map<string, string>} The text of each member. */
function membersOf(text) {
  const members = new Map()
  let [depth, start, name] = [0, 1, '']
  for (const { 0: mark, index = 0 } of text.matchAll(stringOrMark)) {
    if (depth === 1 && ':,}'.includes(mark)) {
      const part = text.slice(start, index).trim()
      if (mark === ':') name = JSON.parse(part)
      else if (part) members.set(name, part)
      start = index + 1
    }
    if ('{['.includes(mark)) depth++
    else if ('}]'.includes(mark)) depth--
  }
  return members
}

/**
 * A node's order: "." first, then by UTF-8 bytes. `<` would compare UTF-16.
 * @param {string} one
 * @param {string} other
 */
function compareNames(one, other) {
  if (one === '.' || other === '.') return one === '.' ? -1 : 1
  let index = 0
  while (index < one.length && one[index] === other[index]) index++
  return (one.codePointAt(index) ?? -1) - (other.codePointAt(index) ?? -1)
}

/** @param {string} document JSON without white space before it. @param {string} patch The same. @returns {string} */
export function patched(document, patch) {
  if (patch[0] !== '{') return patch
  const members = membersOf(document[0] === '{' ? document : '{}')
  let hasNewName = false
  for (const [name, change] of membersOf(patch)) {
    if (change === 'null') {
      members.delete(name)
    } else {
      if (!members.has(name)) hasNewName = true
      members.set(name, patched(members.get(name) ?? '{}', change))
    }
  }
  const names = [...members.keys()]
  if (hasNewName) names.sort(compareNames)
  return `{${names.map(name => `${JSON.stringify(name)}:${members.get(name)}`).join()}}`
}
