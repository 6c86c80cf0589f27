import { expect, test } from 'vitest'
import {
  parseArtifactList,
  parseTransferList,
} from '../../../../src/maven/dependencies/lists/list.ts'
import { formatMarks } from '../../../../src/maven/dependencies/lists/site-list.ts'
import { formatGav } from '../../../../src/maven/model/coordinates.ts'

const LONG = `org.example.framework:${'long-'.repeat(10)}bom:1.0`
const LINES = [...formatMarks({ under: ['g:bom:1', LONG], uses: ['g:had:1'] }), 'g:new:1']

function read(lines: readonly string[]) {
  const { value, error } = parseTransferList(lines.join('\r\n'))
  if (error) return error.detail
  const { kind, entries, under, uses } = value
  return [kind, ...[entries, under, uses].map((all) => all.map(formatGav).join(' '))]
}

test.each([
  ['as it was written', (line) => line],
  ['with a remark on each line', (line) => `${line} # approved`],
  ['from a spreadsheet', (line) => `"${line}";;`],
  [
    'with wrapped remarks',
    (line) => (/bom/.test(line) ? `${line} # ${'ok '.repeat(20)}\nyes` : line),
  ],
])('a list keeps its marks %s', (_, change) => {
  expect(read(LINES.map(change))).toEqual(['projects', 'g:new:1', `g:bom:1 ${LONG}`, 'g:had:1'])
})

test('a reader that knows no marks takes them for comments', () => {
  expect(parseArtifactList(LINES.join('\n')).value.map(formatGav)).toEqual(['g:new:1'])
})

test.each([
  '#g:bom:1',
  '# g:bom:1',
  '#under:g:bom:1',
  '##under=g:bom:1',
  '# #under=g:bom:1',
  '# #list=projects',
])('the rejected line %s counts as nothing', (line) =>
  expect(read([line])).toEqual([undefined, '', '', '']),
)

test.each([
  [['#under=g:bom:1 REJECTED'], 'Delete the line to reject it'],
  [[`#under=${LONG}`, 'REJECTED'], 'line 2'],
  [['#', '#under=g:bom:1'], 'mail may have separated it'],
])('the doubtful %j is refused', (lines, why) => {
  expect(read(lines)).toContain(why)
})

test('joined lists are for projects only if each is', () => {
  expect(read([...LINES, ...formatMarks(undefined)])[0]).toBe('requests')
})
