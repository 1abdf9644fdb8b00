// The parts of the manual's viewer that need no browser. test_dashboard_manual.py runs this file
// in a copy of the dashboard's folder.

import { deepStrictEqual as same } from 'node:assert'
import test from 'node:test'
import { addressOf, parseAdvice, placeAt, resolveLink } from './manual-links.js'
import { searchManual } from './manual-search.js'
import { parseManual } from './manual.js'
import { parseBlocks, parseSpans } from './markdown.js'

const span = (kind, ...spans) => ({ kind, spans })
const paragraph = text => span('paragraph', text)

test('spans nest, except in code', () => {
  same(parseSpans('**a `**`** *b* _c_'), [span('strong', 'a ', span('code', '**')), ' ', span('em', 'b'), ' ', span('em', 'c')])
  same(parseSpans('[`a[0]`](b.md)'), [{ ...span('link', span('code', 'a[0]')), target: 'b.md' }])
  same(parseSpans('`` `[a](b)` ``'), [span('code', '`[a](b)`')])
})

test('what only resembles markup stays text', () => {
  for (const text of ['2 * 3 * 4', 'aviary_http_total', '<b>a</b>', 'a ` b', '[a] (b)']) same(parseSpans(text), [text])
  same(parseSpans('\\*a\\*').join(''), '*a*')
})

test('anchors are those of GitHub', () => {
  const blocks = parseBlocks('# `GET /v1/{a_b}`\n## Größe & time\n## A\n## A\n<!--\n# A\n-->\n## A')
  same(blocks.map(block => block.anchor), ['get-v1a_b', 'größe--time', 'a', 'a-1', 'a-2'])
})

test('an item has its indented blocks', () => {
  same(parseBlocks('2. a\n   b\n\n   ```sh\n   # c\n   ```\n3. d\n- e\n\nf'), [
    { kind: 'list', start: 2, items: [[paragraph('a b'), { kind: 'code', text: '# c' }], [paragraph('d')]] },
    { kind: 'list', start: null, items: [[paragraph('e')]] },
    paragraph('f'),
  ])
})

test('an escaped pipe stays in its cell', () => {
  same(parseBlocks('| | b |\n|---|---|\n| `c\\|d` | e |'), [{ kind: 'table', heads: [[], ['b']], rows: [[[span('code', 'c|d')], ['e']]] }])
})

test('links and addresses lead to places', () => {
  same(resolveLink('../../CHANGELOG.md#06', 'docs/guides/a.md'), { path: 'CHANGELOG.md', anchor: '06' })
  same(resolveLink('#größe', 'docs/a.md'), { path: 'docs/a.md', anchor: 'größe' })
  same(placeAt(addressOf('docs/a.md', 'b')), { path: 'docs/a.md', anchor: 'b' })
  same(placeAt('#/help').path, 'docs/README.md')
  same(placeAt('#/help/%').path, '%')
})

test('advice links pages and headings', () => {
  const page = 'docs/appendices/by-hand.md'
  for (const mention of [`${page}#the-ca`, `${page}, "The CA"`, `"The CA" in ${page}`]) {
    same(parseAdvice(`See ${mention}.`).map(part => part.href ?? part), ['See ', `#/help/${page}#the-ca`, '.'])
  }
  same(parseAdvice(page)[1].href, `#/help/${page}`)
  same(parseAdvice('Run `ls`; docs/internals/a.md'), ['Run ', { code: 'ls' }, '; docs/internals/a.md'])
})

test('a search wants all words, and prefers headings and phrases', () => {
  const manual = parseManual('\fa.md\n# A\n- poll, long\n## B\nA *Long* poll.\n## C\n[long](poll.md)\fb.md\n# Long polls')
  const matches = searchManual(manual, ' long  POLL')
  same(matches.map(match => match.section.anchor), ['long-polls', 'b', 'a'])
  same(matches[1].excerpt, { before: 'A ', found: 'Long poll', after: '.' })
  for (const query of [' ', '.*']) same(searchManual(manual, query), [])
})

test('a search matches words at their beginning', () => {
  const manual = parseManual('\fa.md\n# A\nThey settle, and release at least.\n## B\nA release ends leases.\n## C\n`ttlMs`, `maxLeaseTime`, `a/v1`')
  const found = query => searchManual(manual, query).map(match => match.section.anchor)
  same(found('ttl'), ['c'])
  same(found('lease'), ['b', 'c'])
  same(found('/v1'), ['c'])
  same(searchManual(manual, 'lease')[0].excerpt, { before: 'A release ends ', found: 'lease', after: 's.' })
})

test('a search puts the shortest heading first', () => {
  const manual = parseManual('\fa.md\n# A\nAn upgrade.\n## Before an upgrade\n## Upgrading')
  same(searchManual(manual, 'upgrade').map(match => match.section.anchor), ['upgrading', 'before-an-upgrade', 'a'])
})
