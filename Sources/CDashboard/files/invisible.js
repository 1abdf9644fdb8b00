// Shows the characters that have no shape, or that change the direction of the text, as escapes.

/** Spares the space, the tab, the line feed, and the characters that join or colour emoji. */
const inText = /((?:(?![ \t\n]|(?<=\p{ExtPict})\uFE0F|(?<=\p{ExtPict}\uFE0F?|\p{EMod})\u200D)[\p{Cc}\p{Cf}\p{Z}\p{DI}]){1,1000})/u
/** Spares only the spaces before the last character. */
const inLine = /((?:(?! [^])[\p{Cc}\p{Cf}\p{Z}\p{DI}]){1,1000})/u
/** With more parts than this, the escapes get no elements, which would slow the browser down. */
const mostParts = 200

/** @type {Record<string, string>} */
const shortEscapes = { '\r': '\\r', '\n': '\\n', '\t': '\\t', ' ': '␣' }

/** @param {string} character */
const escapeOf = character => shortEscapes[character] ?? `\\u{${character.codePointAt(0)?.toString(16).toUpperCase()}}`

/** @param {string} text @param {RegExp} pattern @returns {(string | HTMLElement)[]} */
function reveal(text, pattern) {
  const parts = text.split(pattern).map((part, n) => n % 2 ? Array.from(part, escapeOf).join('') : part)
  if (parts.length > mostParts) return [parts.join('')]
  // The frame tells an escape from a backslash that is really there.
  return parts.map((part, n) => n % 2 ? Object.assign(document.createElement('span'), { className: 'escape', textContent: part }) : part)
}

/** @param {string} text */
export const revealText = text => reveal(text, inText)

/**
 * For a name, or a line that is compared: also shows tabs, line feeds, and a space at the end.
 * @param {string} line
 */
export const revealLine = line => reveal(line, inLine)

/** @param {string} text */
export const isPlainLine = text => !/[\t\n]/.test(text) && !inText.test(text)
