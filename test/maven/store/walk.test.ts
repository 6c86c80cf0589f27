import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { ok } from '../../../src/base/result.ts'
import { forEachConcurrently } from '../../../src/maven/store/walk.ts'

test('passes on a rejection that happens while the stream is read, and never leaves it unhandled', async () => {
  async function* slowNumbers() {
    for (const value of [1, 2, 3]) {
      await setImmediate()
      yield ok(value)
    }
  }
  const work = async (value) => (value === 1 ? Promise.reject(new Error('damaged')) : ok(value))
  await expect(forEachConcurrently(slowNumbers(), work)).rejects.toThrow('damaged')
})
