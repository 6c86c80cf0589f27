import { expect, test } from 'vitest'
import type { BlobReader, BlobStore } from '../../../src/base/port.ts'
import { createBlobStore } from '../../../src/cluster/blob/blob-store.driver.ts'
import {
  COPY_BYTES,
  DEDICATED_BUFFERS_MAX,
  DownloadMemory,
} from '../../../src/cluster/blob/download-memory.ts'
import { BlobCache } from '../../../src/storage/blob-cache.ts'
import { blobOf, inPieces, readAll, type TestBlob } from '../../support/conformance/blob-store.ts'
import { DiskTwin } from '../../support/twin/disk.ts'
import { EngineMapSpace } from '../../support/twin/map-space.ts'
import { openTwinStorage } from '../fixture.ts'

const MIB = 1_024 * 1_024

test('lends a segment to one after the other, in the order in which they came', async () => {
  const memory = new DownloadMemory()
  const order: number[] = []
  const borrowed: Uint8Array[] = []
  const borrowers = Array.from({ length: 40 }, async (_, index) => {
    const segment = await memory.borrow()
    order.push(index)
    borrowed.push(segment)
  })
  while (order.length < borrowers.length) {
    await new Promise((resolve) => setImmediate(resolve))
    const segment = borrowed.shift()
    if (segment !== undefined) memory.giveBack(segment)
  }
  expect(order).toEqual(borrowers.map((_, index) => index))
})

test('downloads go on in little memory beside those whose clients take nothing', async () => {
  const storage = await openTwinStorage(new DiskTwin())
  const manifests = new EngineMapSpace(storage.engine)
  const cache = new BlobCache(0)
  const store = createBlobStore({ manifests, chunks: storage.chunks, cache })
  const blob = blobOf(1, 5 * MIB + 7)
  await store.put(inPieces(blob.bytes, MIB))
  const stalled = await Promise.all(
    Array.from({ length: DEDICATED_BUFFERS_MAX + 100 }, () => begin(store, blob)),
  )
  const held = stalled.map(({ piece }) => piece.buffer.byteLength)
  expect(held.slice(DEDICATED_BUFFERS_MAX)).toEqual(Array.from({ length: 100 }, () => COPY_BYTES))
  const ranges = [0, 1, 2].map((start) => ({ start: start * MIB + start, end: 5 * MIB }))
  for (const range of ranges) {
    const read = await readAll(store, blob.digest, range)
    expect(read.equals(blob.bytes.subarray(range.start, range.end))).toBe(true)
  }
  for (const { piece } of stalled) {
    expect(blob.bytes.subarray(0, piece.length).equals(piece)).toBe(true)
  }
  for (const { reader } of stalled) reader.close()
  const { reader, piece } = await begin(store, blob)
  expect(piece.length).toBe(MIB)
  reader.close()
  await storage.close()
})

/** A download that has been given its first piece, and asks for no more. */
async function begin(
  store: BlobStore,
  { digest }: TestBlob,
): Promise<{ readonly reader: BlobReader; readonly piece: Uint8Array }> {
  const opened = await store.get(digest)
  if (!opened.ok) throw new Error(opened.error.kind)
  const piece = await opened.value.next()
  if (!piece.ok || piece.value === undefined) throw new Error('there is no first piece')
  return { reader: opened.value, piece: piece.value }
}
