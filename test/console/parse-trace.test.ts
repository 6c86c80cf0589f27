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

test.each([
  ['as the JVM prints it', TRACE],
  ['from Windows', `\ufeff${TRACE.replaceAll('\n', '\r\n')}\r\n`],
  ['with a prefix on each line', TRACE.replace(/^/gm, 'web-1  | ')],
  ['from a log in JSON', JSON.stringify({ stack_trace: TRACE })],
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
