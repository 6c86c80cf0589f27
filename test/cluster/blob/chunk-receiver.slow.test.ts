import { afterEach, describe, expect, test, vi } from 'vitest'
import { hex } from '../../../src/base/bytes.ts'
import { sha256 } from '../../../src/base/hash.ts'
import type { Digest, NodeId } from '../../../src/base/ids.ts'
import { ChunkReceiver } from '../../../src/cluster/blob/replication/chunk-receiver.driver.ts'
import type { StoreRequest } from '../../../src/cluster/blob/replication/chunk-request.ts'
import { SEGMENT_BYTES } from '../../../src/storage/segment-pool.ts'
import type { Storage } from '../../../src/storage/storage.disk.ts'
import { DiskTwin } from '../../support/twin/disk.ts'
import { seededBytes } from '../../support/twin/random.ts'
import { chunkFiles, openOn } from './blob-world.ts'

const [a, b] = ['a', 'b'] as string[] as [NodeId, NodeId]
const bytes = seededBytes(1, 2 * SEGMENT_BYTES + 10)
const digest = hex(sha256(bytes)) as Digest

const opened: { receiver: ChunkReceiver; storage: Storage }[] = []
afterEach(async () => {
  for (const { receiver, storage } of opened.splice(0)) {
    await receiver.close()
    await storage.close()
  }
})

async function openReceiver({ storedMax }: { storedMax?: number } = {}) {
  const disk = new DiskTwin()
  const storage = await openOn(disk)
  const away = new Set<NodeId>()
  const receiver = new ChunkReceiver(storage.chunks, (peer) => !away.has(peer), storedMax)
  opened.push({ receiver, storage })
  return { receiver, disk, chunks: storage.chunks, away }
}

function segment(index: number, change: Partial<StoreRequest> = {}): StoreRequest {
  const position = index * SEGMENT_BYTES
  const part = bytes.subarray(position, position + SEGMENT_BYTES)
  const request = { kind: 'store', transfer: 1, digest, sizeBytes: bytes.length } as const
  return { ...request, position, bytes: part, ...change }
}

test('a chunk is there when its last segment has been answered', async () => {
  const { receiver, chunks } = await openReceiver()
  expect(await receiver.store(a, segment(0))).toBe('taken')
  expect(await receiver.store(a, segment(1))).toBe('taken')
  expect(await chunks.has(digest)).toBe(false)
  expect(await receiver.store(a, segment(2))).toBe('stored')
  const into = new Uint8Array(bytes.length)
  expect(await chunks.read(digest, into, 0)).toEqual({ ok: true })
  expect(into).toEqual(bytes)
})

test('two nodes may send the same chunk under the same name', async () => {
  const { receiver } = await openReceiver()
  for (const index of [0, 1, 2]) {
    const answers = await Promise.all([a, b].map((from) => receiver.store(from, segment(index))))
    expect(answers).toEqual(index < 2 ? ['taken', 'taken'] : ['stored', 'stored'])
  }
})

test('a chunk whose bytes are not what they should be is dropped', async () => {
  const { receiver, disk } = await openReceiver()
  const other = Uint8Array.from(bytes.subarray(0, SEGMENT_BYTES)).fill(1, 0, 1)
  await receiver.store(a, segment(0, { bytes: other }))
  await receiver.store(a, segment(1))
  expect(await receiver.store(a, segment(2))).toBe('unexpected')
  await receiver.close()
  expect(await chunkFiles(disk)).toEqual([])
})

test.each([
  ['out of its order', [segment(0), segment(2)]],
  ['twice', [segment(0), segment(0)]],
  ['of another size', [segment(0), segment(1, { sizeBytes: bytes.length + 1 })]],
  ['of another chunk', [segment(0), segment(1, { digest: 'ab'.repeat(32) as Digest })]],
  ['that nothing came before', [segment(1)]],
])('a segment %s ends the transfer', async (_, segments) => {
  const { receiver, disk } = await openReceiver()
  const answers: string[] = []
  for (const each of segments) answers.push(await receiver.store(a, each))
  expect(answers.at(-1)).toBe('unexpected')
  expect(await receiver.store(a, segment(2))).toBe('unexpected')
  await receiver.close()
  expect(await chunkFiles(disk)).toEqual([])
})

test('a segment that comes before the answer to the one before ends the transfer', async () => {
  const { receiver, disk } = await openReceiver()
  const first = receiver.store(a, segment(0))
  expect(await receiver.store(a, segment(1))).toBe('unexpected')
  await first
  await receiver.close()
  expect(await chunkFiles(disk)).toEqual([])
})

test('what is abandoned is dropped', async () => {
  const { receiver, disk } = await openReceiver()
  await receiver.store(a, segment(0))
  receiver.abandon(b, 1)
  receiver.abandon(a, 1)
  receiver.abandon(a, 1)
  expect(await receiver.store(a, segment(1))).toBe('unexpected')
  await receiver.close()
  expect(await chunkFiles(disk)).toEqual([])
})

describe('a chunk that is stored', () => {
  const small = bytes.subarray(0, 10)
  const whole = { digest: hex(sha256(small)) as Digest, sizeBytes: 10, bytes: small }
  const path = `/data/chunks/${whole.digest.slice(0, 2)}/${whole.digest}`

  test('is dropped when its upload has failed', async () => {
    const { receiver, disk } = await openReceiver()
    expect(await receiver.store(a, segment(0, whole))).toBe('stored')
    receiver.abandon(b, 1)
    expect(await chunkFiles(disk)).toEqual([path])
    receiver.abandon(a, 1)
    receiver.abandon(a, 1)
    await receiver.close()
    expect(await chunkFiles(disk)).toEqual([])
  })

  test('stays when another node has stored it too, or has read it', async () => {
    for (const use of ['stored', 'read']) {
      const { receiver, disk, chunks } = await openReceiver()
      await receiver.store(a, segment(0, whole))
      if (use === 'stored') await receiver.store(b, segment(0, whole))
      else await chunks.read(whole.digest, new Uint8Array(1), 0)
      receiver.abandon(a, 1)
      await receiver.close()
      expect(await chunkFiles(disk)).toEqual([path])
    }
  })

  test.each(['its sender is lost', 'nothing was said for an hour'])(
    'stays when %s, whatever is said later',
    async (reason) => {
      const { receiver, disk, chunks, away } = await openReceiver()
      await receiver.store(a, segment(0, whole))
      expect(chunks.needsSweep).toBe(false)
      const laterMs = performance.now() + 3_700_000
      const clock = vi.spyOn(performance, 'now')
      if (reason === 'its sender is lost') away.add(a)
      else clock.mockReturnValue(laterMs)
      // The receiver gives the chunk up to the sweep.
      await vi.waitFor(() => expect(chunks.needsSweep).toBe(true), 5_000)
      clock.mockRestore()
      receiver.abandon(a, 1)
      await receiver.close()
      expect(await chunkFiles(disk)).toEqual([path])
    },
  )

  test('stays when too many others have come since', async () => {
    const { receiver, disk } = await openReceiver({ storedMax: 2 })
    await receiver.store(a, segment(0, whole))
    for (const transfer of [2, 3]) {
      const other = small.subarray(transfer)
      const named = { digest: hex(sha256(other)) as Digest, sizeBytes: other.length, bytes: other }
      expect(await receiver.store(a, segment(0, { ...named, transfer }))).toBe('stored')
    }
    for (const transfer of [1, 2, 3]) receiver.abandon(a, transfer)
    await receiver.close()
    expect(await chunkFiles(disk)).toEqual([path])
  })
})

test('a node may begin a bounded number of chunks', async () => {
  const { receiver, disk } = await openReceiver()
  const answers = new Map<string, number>()
  for (let transfer = 0; transfer < 70; transfer++) {
    const answer = await receiver.store(a, segment(0, { transfer }))
    answers.set(answer, (answers.get(answer) ?? 0) + 1)
  }
  expect(Object.fromEntries(answers)).toEqual({ taken: 64, busy: 6 })
  expect(await receiver.store(b, segment(0))).toBe('taken')
  expect((await chunkFiles(disk)).length).toBe(65)
})

test('a full disk is told to the sender', async () => {
  const { receiver, disk } = await openReceiver()
  disk.capacityBytes = 100_000
  expect(await receiver.store(a, segment(0))).toBe('no-space')
  await receiver.close()
  expect(await chunkFiles(disk)).toEqual([])
})
