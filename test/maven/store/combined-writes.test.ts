import { setImmediate } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { utf8 } from '../../../src/base/bytes.ts'
import { OPERATIONS_MAX } from '../../../src/base/port.ts'
import { CombinedWrites } from '../../../src/maven/store/combined-writes.ts'
import { openRepository } from '../fixture.ts'

/** Creates entries, and resolves with the number of the write that made each, or its refusal. */
async function openCreator() {
  const { store, close } = await openRepository('release')
  onTestFinished(close)
  const writes = new CombinedWrites(store, setImmediate)
  const create = async (sortKey: string) => {
    const put = { kind: 'put', sortKey, value: utf8('x'), condition: 'absent' } as const
    const written = await writes.write(store.artifacts, 'r/d', [put])
    return written.ok ? written.value.version.seq : written.error.kind
  }
  return (...sortKeys: string[]) => Promise.all(sortKeys.map(create))
}

test('writes that come together are one, as far as one has room', async () => {
  const create = await openCreator()
  const seqs = await create(...Array.from({ length: OPERATIONS_MAX + 2 }, (_, at) => `d/${at}`))
  expect(seqs).toEqual([...Array(OPERATIONS_MAX).fill(1), 2, 2])
})

test('a conflict fails only the write that has it', async () => {
  const create = await openCreator()
  await create('d/b')
  const made = expect.any(Number)
  expect(await create('d/a', 'd/b', 'd/c')).toEqual([made, 'conflict', made])
  expect(await create('d/e', 'd/e')).toEqual([made, 'conflict'])
})
