import { expect, test } from 'vitest'
import { LastOutput } from '../../../src/platform/runner/last-output.ts'

const JAVA = 'Terminating due to java.lang.OutOfMemoryError: Java heap space\n'
const NODE = 'FATAL ERROR: Reached heap limit Allocation failed - JavaScript heap out of memory\n'

function reasonAfter(texts, exitCode, signalCode = null) {
  const output = new LastOutput()
  for (const text of texts) output.add('stdout', Buffer.from(text))
  return output.outOfMemory({ exitCode, signalCode })
}

test('names the heap when Java or Node has ended for lack of it', () => {
  expect(reasonAfter([JAVA.slice(0, 9), JAVA.slice(9)], 3)).toContain('memory (Java heap space)')
  expect(reasonAfter([NODE, 'frame\n'.repeat(999)], null, 'SIGABRT')).toContain('JavaScript heap')
})

test('leaves other ends as they are, and forgets old output', () => {
  expect(reasonAfter(['usage'], 3)).toBeUndefined()
  expect(reasonAfter([JAVA, NODE], 1)).toBeUndefined()
  expect(reasonAfter([JAVA, 'x'.repeat(20_000)], 3)).toBeUndefined()
})
