import { expect, test } from 'vitest'
import { judge, SURVIVED, verdictOfProperties, verdictOfTests } from './verdict.ts'

const failure = (title, message) => ({ title, status: 'failed', failureMessages: [message] })
const TIMEOUT = failure('waits', 'TestTimeoutError: Test timed out in 60000ms.')
const WRONG = failure('counts', 'AssertionError: expected 1 to be 2')

test.each([
  [null, '', 'inconclusive'],
  [0, '', 'survived'],
  [0, 'soak: two decisions\n', 'killed'],
  [1, '', 'killed'],
])('properties that end with %s and print %j leave a mutant %s', (status, output, kind) => {
  expect(verdictOfProperties(status, output).kind).toBe(kind)
})

test('a test that times out kills no mutant, one that finds a wrong result does', () => {
  const verdictOf = (...assertionResults) => verdictOfTests({ testResults: [{ assertionResults }] })
  expect(verdictOf(TIMEOUT)).toEqual({ kind: 'inconclusive', reason: 'timed out: waits' })
  expect(verdictOf(TIMEOUT, WRONG)).toEqual({ kind: 'killed', reason: 'scenario: counts' })
})

test('after a time-out the other checks are tried, and only a kill settles it', async () => {
  const timesOut = async () => verdictOfProperties(null, '')
  const kills = async () => verdictOfProperties(0, 'wrong')
  const passes = async () => SURVIVED
  expect((await judge([timesOut, passes])).kind).toBe('inconclusive')
  expect((await judge([timesOut, kills])).kind).toBe('killed')
  expect((await judge([passes, passes])).kind).toBe('survived')
})
