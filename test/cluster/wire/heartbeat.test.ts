import { Packr } from 'msgpackr'
import { expect, test } from 'vitest'
import type { NodeId } from '../../../src/base/ids.ts'
import { decodeHeartbeat, encodeHeartbeat } from '../../../src/cluster/wire/index.ts'

const heartbeat = {
  hears: ['n1', 'n2'] as NodeId[],
  steady: ['n1'] as NodeId[],
  isLeaving: false,
  progress: { tableVersion: 7, behind: '0f' },
  vitals: {
    boot: 'b1',
    startedMs: 1_700_000_000_000,
    isReady: true,
    diskTotalBytes: 2 ** 45,
    diskFreeBytes: 2 ** 40,
    missingChunks: 3,
    hasAllChunks: false,
    lagging: [{ node: 'n2' as NodeId, partitions: 12 }],
    isFull: true,
    uploadsBegun: 12,
    oldestUpload: 9,
    removedBlobs: 5,
    level: 3,
    storage: {
      isIndexed: true,
      isCatchingUp: false,
      lostChunks: 1,
      damagedRecords: 2,
      chunksByCopies: [1, 0, 40],
      lastCopies: [{ node: 'n2' as NodeId, chunks: 1 }],
      unreferencedBytes: 2 ** 40,
      isBusy: true,
    },
    diskWaitMs: 7_250,
    isWithdrawn: true,
    duplicates: [{ node: 'n2' as NodeId, host: '10.0.0.9' }],
    version: '0.4.0',
  },
}

test('a heartbeat comes out as it went in', () => {
  expect(decodeHeartbeat(encodeHeartbeat(heartbeat))).toEqual({ ok: true, value: heartbeat })
})

test('a node may not know its vitals yet', () => {
  const early = { ...heartbeat, vitals: undefined }
  expect(decodeHeartbeat(encodeHeartbeat(early))).toEqual({ ok: true, value: early })
})

test('vitals to which a newer node has added something are understood', () => {
  const packed = new Packr().unpack(encodeHeartbeat(heartbeat))
  packed[4].push('new')
  expect(decodeHeartbeat(new Packr().pack(packed))).toEqual({ ok: true, value: heartbeat })
})

test('a node of the first release, which does not say its level, is at the first', () => {
  const packed = new Packr().unpack(encodeHeartbeat(heartbeat))
  packed[4].splice(12)
  const first = Object.fromEntries(Object.entries(heartbeat.vitals).slice(0, 12))
  const value = { ...heartbeat, vitals: { ...first, level: 1 } }
  expect(decodeHeartbeat(new Packr().pack(packed))).toEqual({ ok: true, value })
})

test.each<[string, (vitals: unknown[]) => void]>([
  ['lack something', (vitals) => vitals.splice(7)],
  ['have a number that is too large', (vitals) => vitals.splice(3, 1, 2 ** 63)],
])('a node is heard though its vitals %s', (_what, spoil) => {
  const packed = new Packr().unpack(encodeHeartbeat(heartbeat))
  spoil(packed[4])
  const value = { ...heartbeat, vitals: undefined }
  expect(decodeHeartbeat(new Packr().pack(packed))).toEqual({ ok: true, value })
})

test.each([
  [[['n1'], ['n1']]],
  [[['n1'], ['n1'], 0]],
  [[['n1'], 'n1', false]],
  [[[''], [], false]],
  [[['x'.repeat(64)], [], false]],
  [[[1], [], false]],
  ['n1'],
  [null],
])('%j is none', (packed) => {
  expect(decodeHeartbeat(new Packr().pack(packed))).toMatchObject({
    ok: false,
    error: { kind: 'malformed' },
  })
})

test('bytes that are no msgpack are none', () => {
  expect(decodeHeartbeat(Uint8Array.of(0xc1))).toMatchObject({ ok: false })
})
