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
