import { expect, test } from 'vitest'
import {
  missingClassOf,
  parseTrace,
  rootCauseOf,
} from '../../src/console/developer/trace/parse-trace.ts'

const TRACE = `a.OuterException: could not start
\tat a.B.c(B.java:1)
Caused by: a.InnerException: failed at a.X.y(X.java:9)
\tat a.D.e(D.kt:2) ~[d-1.jar:1]
\tat a.F.g(SourceFile:3)
\t... 4 more
\tSuppressed: a.CloseException
\t\tat a.H.close(H.java:5)
\tCaused by: a.DiskException: full
\t\t... 6 common frames omitted`

const outlineOf = (text) =>
  parseTrace(text).map(({ relation, lines }) => [relation, ...lines.map((it) => it.line ?? it)])

const JSON_LOG = `${JSON.stringify({ level: 'ERROR', error: { stack_trace: `${TRACE}\n` } })}\n`
const dockerLogOf = (parts) =>
  parts.map((log) => JSON.stringify({ log, stream: 'stdout' })).join('\n')

test.each([
  ['as the JVM prints it', TRACE],
  ['from Windows', `\ufeff${TRACE.replaceAll('\n', '\r\n')}\r\n`],
  ['with a prefix on each line', TRACE.replace(/^/gm, 'web-1  | ')],
  ['from a log in JSON', JSON.stringify({ stack_trace: TRACE })],
  ['from rsyslog', `web1 shop: ${TRACE.replaceAll('\n', '#012').replaceAll('\t', '#011')}`],
  ['from logfmt', `level=error stack=${JSON.stringify(TRACE)} app=shop`],
  ['with Unicode line separators', TRACE.replaceAll('\n', '\u2028')],
  ['escaped twice', `12:00 ${JSON.stringify({ message: JSON_LOG })}`],
  ['escaped twice and cut off', JSON.stringify(JSON.stringify(TRACE)).slice(3, -3)],
  ["from Docker's log file", dockerLogOf(TRACE.split(/(?<=\n)/))],
  ['from a JSON log that Docker has split', dockerLogOf(JSON_LOG.match(/.{1,50}/gs))],
])('reads a trace %s', (_, text) => {
  expect(outlineOf(text)).toEqual([
    [undefined, 1],
    ['Caused by', 2, 'at a.F.g(SourceFile:3)', '... 4 more'],
    ['Suppressed', 5],
    ['Caused by', '... 6 common frames omitted'],
  ])
  expect(rootCauseOf(parseTrace(text)).message).toEqual([
    'a.InnerException: failed at a.X.y(X.java:9)',
  ])
})

test('reads a trace whose lines were joined', () => {
  const text = 'a.E: one \tat a.B.c(B.java:1) Caused by: a.F: two at a.B.d(B.java:2) ... 3 more'
  expect(parseTrace(text)).toMatchObject([
    { message: ['a.E: one'], lines: [{ line: 1 }] },
    { message: ['a.F: two'], lines: [{ line: 2 }, '... 3 more'] },
  ])
})

test.each([' ', ' | ', '|'])('reads traces joined by %j among other lines', (joint) => {
  const trace = ['a.OneException: x', 'at a.B.c(B.java:1)', 'Caused by: a.F', 'at a.B.d(B.java:2)']
  const log = ['INFO started', trace.join(joint), trace.slice(0, 2).join(joint)].join('\n')
  expect(outlineOf(log)).toEqual([
    [undefined, 1],
    ['Caused by', 2],
    [undefined, 1],
  ])
})

test('restores constructors and backslashes from any number of escapes', () => {
  let text = 'a.E: C:\\new\\table\n\tat a.B.<init>(B.java:1)'
  for (let layer = 0; layer <= 3; layer++) {
    expect(parseTrace(text)).toMatchObject([
      { message: ['a.E: C:\\new\\table'], lines: [{ method: '<init>' }] },
    ])
    text = JSON.stringify(text).slice(1, -1).replace('<', '\\u003c')
  }
})

test.each(['...', '... suppressed 9 lines', '... 3 frames excluded', '... 2 filtered'])(
  'finds the root cause below %j',
  (omission) => {
    const frames = `\n\tat a.B.c(B.java:1)\n\t${omission}\n\tat a.B.d(B.java:2)\n`
    const trace = `a.E${frames}Caused by: a.F${frames}Caused by: a.Root${frames}`
    for (const text of [trace, trace.replace(/\s+/g, ' ')]) {
      const lines = [{ line: 1 }, omission, { line: 2 }]
      expect(rootCauseOf(parseTrace(text))).toMatchObject({ message: ['a.Root'], lines })
    }
  },
)

test('keeps all lines of a message, and the exceptions of a log apart', () => {
  const all = parseTrace(
    `${TRACE}\na.YamlException: bad\n  key: [\n\tat a.B.c(B.java:7)\nCaused by: a.G`,
  )
  expect(all.at(-2).message).toEqual(['a.YamlException: bad', '  key: ['])
  expect(rootCauseOf(all)).toBe(all[1])
})

test.each([
  ['java.lang.NoClassDefFoundError: a/b/C$D', 'a.b.C$D'],
  ['java.lang.ClassNotFoundException: a.b.C', 'a.b.C'],
  ['java.lang.NoClassDefFoundError: Could not initialize class a.b.C', undefined],
])('the missing class of %j is %s', (text, expected) => {
  expect(missingClassOf(parseTrace(text)[0])).toBe(expected)
})
