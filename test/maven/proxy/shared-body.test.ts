import { expect, test } from 'vitest'
import { streamOf } from '../../../src/base/bytes.ts'
import { SharedBody } from '../../../src/maven/proxy/shared-body.ts'

const PIECE_BYTES = 50_000

test('the memory of a recorded file is given back when its last reader has ended', async () => {
  const pieces = [1, 2].map((value) => new Uint8Array(PIECE_BYTES).fill(value))
  const sizeBytes = 2 * PIECE_BYTES
  const body = new SharedBody(streamOf(pieces), sizeBytes, { windowBytesMax: () => sizeBytes })
  await Array.fromAsync(body.streamForStorage(() => {}))
  body.verify({ sha256: '', sha1: '' })
  const reader = body.read({ start: 0, end: sizeBytes })
  expect((await reader.next()).value[0]).toBe(1)
  body.markRecorded()
  expect((await reader.next()).value[0]).toBe(2)
  expect((await reader.next()).done).toBe(true)
  expect(pieces.map(({ length }) => length)).toEqual([0, 0])
})

test('a body that breaks while it is passed through has no checksums', async () => {
  async function* source() {
    yield new Uint8Array(PIECE_BYTES)
    throw new Error('the connection was closed')
  }
  const sizeBytes = 2 * PIECE_BYTES
  const body = new SharedBody(source(), sizeBytes, { windowBytesMax: () => sizeBytes })
  for await (const _ of body.streamForStorage(() => {})) break
  await body.read({ start: 0, end: sizeBytes }).next()
  expect(await body.passThrough()).toBeUndefined()
})
