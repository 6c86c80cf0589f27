import { afterEach, beforeEach, expect, test } from 'vitest'
import { ok } from '../../../src/base/result.ts'
import { systemJobs } from '../../../src/base/system-clock.driver.ts'
import { createBlobStore } from '../../../src/cluster/blob/blob-store.driver.ts'
import { DeletionPause, PAUSE_SPACE } from '../../../src/cluster/blob/deletion-pause.driver.ts'
import { openReplicatedMap, type ReplicatedMap } from '../../../src/cluster/map/map.driver.ts'
import { BlobCache } from '../../../src/storage/blob-cache.ts'
import type { Storage } from '../../../src/storage/storage.disk.ts'
import { blobOf, inPieces } from '../../support/conformance/blob-store.ts'
import { DiskTwin } from '../../support/twin/disk.ts'
import { openTwinStorage } from '../fixture.ts'

let storage: Storage
let map: ReplicatedMap
const pauses: DeletionPause[] = []

beforeEach(async () => {
  storage = await openTwinStorage(new DiskTwin())
  map = await openReplicatedMap({ ...storage, self: 'n1' as never })
})

afterEach(async () => {
  for (const pause of pauses.splice(0)) await pause.close()
  await map.close()
  await storage.close()
})

/** What one process of a node has; all of them share the map. */
function startNode(options: { leaseMs?: number } = {}) {
  const pause: DeletionPause = new DeletionPause({
    jobs: systemJobs(() => {}),
    clock: { reachedMs: Date.now, stampMs: Date.now },
    space: map.space(PAUSE_SPACE),
    release: (digest, reference) => store.releaseNow(digest, [reference]),
    checkMs: 5,
    ...options,
  })
  const { chunks } = storage
  const manifests = map.space('blobs')
  const store = createBlobStore({ manifests, chunks, cache: new BlobCache(0), pause })
  pauses.push(pause)
  return {
    pause,
    acquire: async () => {
      const lease = await pause.acquire()
      return lease.ok ? lease.value : expect.fail(lease.error.kind)
    },
    /** Stores a blob, releases it, and returns a check whether it exists. */
    putAndRelease: async (seed: number) => {
      const put = await store.put(inPieces(blobOf(seed, 100).bytes, 100))
      if (!put.ok) throw new Error(put.error.kind)
      expect(await store.release(put.value.digest, put.value.reference)).toEqual(ok(undefined))
      return async () => (await store.stat(put.value.digest)).ok
    },
  }
}

test('deletes at once while no backup runs', async () => {
  const exists = await startNode().putAndRelease(1)
  expect(await exists()).toBe(false)
})

test('keeps blobs that any node releases until the last lease has ended', async () => {
  const [one, other] = [startNode(), startNode()]
  const [first, second] = [await one.acquire(), await other.acquire()]
  const blobs = await Promise.all(Array.from({ length: 70 }, (_, at) => other.putAndRelease(at)))
  const left = async () => (await Promise.all(blobs.map((it) => it()))).filter(Boolean).length
  await other.pause.end(second)
  expect(await one.pause.renew(first)).toEqual(ok(true))
  expect(await left()).toBe(70)
  await one.pause.end(first)
  await expect.poll(left).toBe(0)
})

test('carries out deferred releases after a restart', async () => {
  const before = startNode()
  const lease = await before.acquire()
  const exists = await before.putAndRelease(1)
  await before.pause.close()
  await before.pause.end(lease)
  expect(await exists()).toBe(true)
  startNode().pause.checkLater()
  await expect.poll(exists).toBe(false)
})

test('a lease that has expired frees the blobs, and cannot be renewed', async () => {
  const node = startNode({ leaseMs: 30 })
  const lease = await node.acquire()
  await expect.poll(await node.putAndRelease(1)).toBe(false)
  expect(await node.pause.renew(lease)).toEqual(ok(false))
})
