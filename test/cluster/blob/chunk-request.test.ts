import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { Digest } from '../../../src/base/ids.ts'
import {
  allocateReadResponse,
  decodeReadResponse,
  decodeRequest,
  decodeStoreResponse,
  encodeAbandon,
  encodeHolds,
  encodeKeep,
  encodeNothing,
  encodeRead,
  encodeStoreResponse,
  storeLength,
  writeStore,
} from '../../../src/cluster/blob/replication/chunk-request.ts'
import { CHUNK_BYTES } from '../../../src/storage/chunk-store.ts'
import { SEGMENT_BYTES } from '../../../src/storage/segment-pool.ts'

const digest = '0123456789abcdef'.repeat(4) as Digest
const transfer = 2 ** 40 + 7

function store(sizeBytes: number, position: number): Uint8Array {
  const request = new Uint8Array(storeLength(sizeBytes, position))
  writeStore(request, { transfer, digest, sizeBytes, position }).fill(7)
  return request
}

test.each([
  [1, 0, 1],
  [CHUNK_BYTES, CHUNK_BYTES - SEGMENT_BYTES, SEGMENT_BYTES],
  [SEGMENT_BYTES + 5, SEGMENT_BYTES, 5],
])(
  'of a chunk of %d bytes the segment at %d goes there and back',
  (sizeBytes, position, length) => {
    const bytes = new Uint8Array(length).fill(7)
    const decoded = decodeRequest(store(sizeBytes, position))
    expect(decoded).toEqual({ kind: 'store', transfer, digest, sizeBytes, position, bytes })
  },
)

test('the other requests go there and back', () => {
  expect(decodeRequest(encodeAbandon(transfer))).toEqual({ kind: 'abandon', transfer })
  const read = { digest, position: CHUNK_BYTES - 3, length: 3 }
  expect(decodeRequest(encodeRead(read))).toEqual({ kind: 'read', ...read })
  expect(decodeRequest(encodeKeep(transfer, digest))).toEqual({ kind: 'keep', transfer, digest })
  const digests = [digest, 'f'.repeat(64)]
  expect(decodeRequest(encodeHolds(digests))).toEqual({ kind: 'holds', digests })
})

test('answers go there and back', () => {
  for (const response of ['taken', 'stored', 'busy', 'no-space', 'unexpected'] as const) {
    expect(decodeStoreResponse(encodeStoreResponse(response))).toBe(response)
  }
  const { response, bytes } = allocateReadResponse(2)
  bytes.set([8, 9])
  expect(decodeReadResponse(response, 2)).toEqual(Uint8Array.of(8, 9))
  expect(decodeReadResponse(encodeNothing(), 2)).toBe('nothing')
})

test('what is no request is refused', () => {
  const tooLong = { digest, position: 0, length: SEGMENT_BYTES + 1 }
  const beyond = { digest, position: CHUNK_BYTES - 2, length: 3 }
  const refused = [
    new Uint8Array(),
    Uint8Array.of(9),
    encodeAbandon(1).subarray(1),
    Uint8Array.of(...encodeAbandon(1), 0),
    encodeKeep(1, digest).subarray(0, 38),
    encodeHolds([]),
    encodeHolds([digest]).subarray(0, 32),
    encodeHolds(new Array(513).fill(digest)),
    encodeRead(tooLong),
    encodeRead(beyond),
    encodeRead({ digest, position: 0, length: 0 }),
    encodeRead({ digest, position: 0, length: 1 }).subarray(0, 40),
    store(10, 0).subarray(0, 56),
    Uint8Array.of(...store(10, 0), 0),
    store(CHUNK_BYTES + 1, 0),
    store(SEGMENT_BYTES + 10, 5),
  ]
  for (const request of refused) expect(decodeRequest(request)).toBeUndefined()
})

test('what is no answer is refused', () => {
  expect(decodeStoreResponse(Uint8Array.of(5))).toBeUndefined()
  expect(decodeStoreResponse(Uint8Array.of(0, 0))).toBeUndefined()
  expect(decodeStoreResponse(new Uint8Array())).toBeUndefined()
  expect(decodeReadResponse(allocateReadResponse(3).response, 2)).toBeUndefined()
  expect(decodeReadResponse(Uint8Array.of(1, 0), 1)).toBeUndefined()
  expect(decodeReadResponse(new Uint8Array(), 1)).toBeUndefined()
})

test('no bytes make it throw', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 80 }), fc.integer({ min: 0, max: 5 }), (bytes, kind) => {
      decodeRequest(Uint8Array.of(kind, ...bytes))
      decodeReadResponse(bytes, 3)
      decodeStoreResponse(bytes)
    }),
  )
})
