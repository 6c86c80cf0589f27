import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'

const MODULE = new URL('../../src/base/next-tick.driver.ts', import.meta.url).href

/** What V8 knows of the literal in `process.nextTick`, after collections between the ticks. */
function feedbackOf(preparation: string): string {
  const program = `
    const { keepNextTickFast } = await import('${MODULE}')
    ${preparation}
    for (let round = 0; round < 6; round++) {
      for (let tick = 0; tick < 50; tick++) await new Promise((done) => process.nextTick(done))
      await new Promise((done) => setTimeout(done))
      gc({ type: 'major', flavor: 'last-resort' })
    }
    ;%DebugPrint(process.nextTick)`
  const flags = ['--expose-gc', '--allow-natives-syntax', '--input-type=module']
  return execFileSync(process.execPath, [...flags, '--eval', program], { encoding: 'utf8' })
}

test('ticks stay on the fast path after collections, which they leave without help', () => {
  const slow = 'DefineKeyedOwnPropertyInLiteral MEGAMORPHIC'
  expect(feedbackOf('keepNextTickFast()')).not.toContain(slow)
  expect(feedbackOf('')).toContain(slow)
})
