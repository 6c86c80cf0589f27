import { expect, test } from 'vitest'
import { selectFailureLines } from '../../../src/platform/agent/log-excerpt.ts'

const frames = (count) => Array.from({ length: count }, (_, n) => `\tat org.acme.A.f(A.java:${n})`)

/** Lines that begin with `#` are those of the runner. */
function excerpt(count, ...texts) {
  const lines = texts
    .flat()
    .map((text) => ({ text, stream: text[0] === '#' ? 'aether' : 'stderr' }))
  return selectFailureLines(lines, count).map(({ text }) => text)
}

test('an excerpt has the exception and its causes, each with its first frame', () => {
  const [exception, cause] = ['org.acme.PoolException: no pool', 'Caused by: java.io.IOException']
  const log = [exception, frames(80), cause, frames(30), '\t... 80 more', '# exited']
  expect(excerpt(20, ...log)).toEqual([exception, ...frames(1), cause, ...frames(1), '# exited'])
})

test.each([
  'Exception in thread "main" org.apache.kafka.streams.errors.StreamsException: locked',
  'java.lang.NoClassDefFoundError: org/acme/A',
  'Error [ERR_ACCESS_DENIED]: fsync API is disabled',
  '  [cause]: Error: connect ECONNREFUSED',
])('"%s" stays although many lines follow it', (exception) => {
  const shutdown = Array.from({ length: 50 }, (_, n) => `INFO closing ${n}`)
  expect(excerpt(3, '# started', exception, frames(9), shutdown, '# exited')).toEqual([
    exception,
    'INFO closing 49',
    '# exited',
  ])
})

test('a repeated exception displaces no other, and that of an earlier process is not searched', () => {
  const earlier = ['a.OldException', '# exited', '# started']
  const retries = Array(30).fill('a.RetryException')
  const log = [earlier, 'a.FirstException', retries, Array(9).fill('closing'), '# exited']
  expect(excerpt(6, ...log).slice(0, 3)).toEqual([
    'a.FirstException',
    'a.RetryException',
    'closing',
  ])
})

test('a program that fails in the same way at each start shows its exception once', () => {
  const run = ['# started', 'connecting', 'a.PoolException', 'Caused by: a.IoException', '# exited']
  expect(excerpt(20, run, run, run)).toEqual(run)
})
