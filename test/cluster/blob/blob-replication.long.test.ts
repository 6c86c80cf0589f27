/** @module-tag full-size */
import { afterEach, describe, expect, test, vi } from 'vitest'
import type { NodeId } from '../../../src/base/ids.ts'
import { decodeRequest } from '../../../src/cluster/blob/replication/chunk-request.ts'
import {
  blobOf,
  blobStoreConformance,
  inPieces,
  readAll,
} from '../../support/conformance/blob-store.ts'
import { rounds } from '../../support/fixture/seed.ts'
import { seededRandom } from '../../support/twin/random.ts'
import { BlobWorld, type BlobWorldOptions, chunkFiles, openOn, rot } from './blob-world.ts'

const MIB = 1_024 * 1_024
const CALL_HEADER_BYTES = 7
const [n1, n2, n3] = ['n1', 'n2', 'n3'] as string[] as [NodeId, NodeId, NodeId]

const worlds: BlobWorld[] = []
afterEach(async () => {
  for (const world of worlds.splice(0)) {
    await world.close()
    expect(world.network.malformed).toBe(0)
  }
})

async function openWorld(options: BlobWorldOptions = {}): Promise<BlobWorld> {
  const world = await BlobWorld.open(options)
  worlds.push(world)
  return world
}

/** Two chunks. */
const blob = blobOf(1, 5 * MIB)
const put = (world: BlobWorld, name: string, { bytes } = blob) =>
  world.node(name).store.put(inPieces(bytes, 100_000))
const readFrom = (world: BlobWorld, name: string) => readAll(world.node(name).store, blob.digest)

async function expectWhole(world: BlobWorld, name: string): Promise<void> {
  expect((await readFrom(world, name)).equals(blob.bytes)).toBe(true)
}

async function publishedAt(world: BlobWorld, name: string): Promise<string[]> {
  return (await chunkFiles(world.node(name).disk)).filter((path) => !path.includes('/tmp/'))
}

describe('a blob store of three nodes', () => {
  blobStoreConformance(async () => (await openWorld()).node('n1').store)
})

describe('a blob store through a node that is no replica', () => {
  const options = { nodes: ['n1', 'n2', 'n3', 'n4'], delayMs: 2, queueBytes: 600_000 }
  blobStoreConformance(async () => (await openWorld(options)).node('n4').store)
})

describe('uploads', () => {
  test('arrive whole at the others, also when there are more at once than memory keeps', async () => {
    const world = await openWorld({ waitMs: 10_000 })
    const blobs = Array.from({ length: 20 }, (_, seed) => blobOf(seed, 700_000))
    let begun = 0
    const all = Promise.withResolvers<void>()
    const source = async function* ({ bytes }: (typeof blobs)[number]) {
      yield* inPieces(bytes.subarray(0, 600_000), 100_000)
      // All have a chunk open, of which nobody knows how long it will be.
      if (++begun === blobs.length) all.resolve()
      await all.promise
      yield* inPieces(bytes.subarray(600_000), 100_000)
    }
    const put = await Promise.all(blobs.map((each) => world.node('n1').store.put(source(each))))
    expect(put.filter(({ ok }) => !ok)).toEqual([])
    for (const { digest, bytes } of blobs) {
      expect((await readAll(world.node('n2').store, digest)).equals(bytes)).toBe(true)
    }
  })

  test('are durable on two of three nodes when they are answered', async () => {
    for (const away of ['n2', 'n3']) {
      const world = await openWorld()
      world.network.pause(away as NodeId)
      expect(await put(world, 'n1')).toMatchObject({ ok: true })
      const other = away === 'n2' ? 'n3' : 'n2'
      for (const name of ['n1', other]) {
        const storage = await openOn(world.crash(name))
        for (const { digest, sizeBytes } of await world.chunks()) {
          const bytes = new Uint8Array(sizeBytes)
          expect(await storage.chunks.read(digest, bytes, 0)).toEqual({ ok: true })
        }
        await storage.close()
      }
    }
  })

  test('reach the third node afterwards', async () => {
    const world = await openWorld()
    world.network.pause(n3)
    await put(world, 'n1')
    expect(await publishedAt(world, 'n3')).toEqual([])
    world.network.resume(n3)
    await eventually(async () => expect((await publishedAt(world, 'n3')).length).toBe(2))
    expect(world.node('n3').maintenance.fetcher.fetched).toBe(0)
  })

  test('send their first chunks while the last ones arrive, and wait for slow nodes', async () => {
    const world = await openWorld()
    for (const id of [n2, n3]) world.network.pause(id)
    const large = blobOf(9, 30 * MIB)
    let taken = 0
    async function* source() {
      for await (const piece of inPieces(large.bytes, MIB)) {
        taken += piece.length
        yield piece
      }
    }
    const upload = world.node('n1').store.put(source())
    await eventually(() => expect(taken).toBeGreaterThan(16 * MIB))
    for (let i = 0; i < 200; i++) await new Promise((resolve) => setImmediate(resolve))
    expect(taken).toBeLessThan(22 * MIB)
    world.network.resume(n2)
    expect(await upload).toMatchObject({ ok: true })
    world.network.resume(n3)
  })

  test('are refused when too few nodes are there, and leave nothing', async () => {
    const world = await openWorld()
    world.network.cut(n1, n2)
    world.network.cut(n1, n3)
    expect(await put(world, 'n1')).toMatchObject({ error: { kind: 'unavailable' } })
    for (const name of ['n1', 'n2', 'n3']) {
      expect(await world.node(name).store.stat(blob.digest)).toMatchObject({ ok: false })
      expect(await chunkFiles(world.node(name).disk)).toEqual([])
    }
  })

  test('leave nothing anywhere when they are cut', async () => {
    const world = await openWorld()
    async function* cut() {
      yield* inPieces(blobOf(3, 9 * MIB).bytes, MIB)
      await eventually(async () => expect((await publishedAt(world, 'n3')).length).toBe(2))
      throw new Error('cut')
    }
    const outcome = await world.node('n1').store.put(cut())
    expect(outcome).toMatchObject({ error: { kind: 'interrupted' } })
    for (const { disk } of world.nodes.values()) {
      await eventually(async () => expect(await chunkFiles(disk)).toEqual([]))
    }
  })

  test('take no chunk with them that another upload has brought meanwhile', async () => {
    const world = await openWorld()
    async function* cut() {
      yield* inPieces(blob.bytes.subarray(0, 4 * MIB), MIB)
      await eventually(async () => expect((await publishedAt(world, 'n3')).length).toBe(1))
      expect(await put(world, 'n2')).toMatchObject({ ok: true })
      throw new Error('cut')
    }
    expect(await world.node('n1').store.put(cut())).toMatchObject({ ok: false })
    await world.node('n1').replication.close()
    for (const name of ['n1', 'n2', 'n3']) {
      await eventually(async () => expect((await publishedAt(world, name)).length).toBe(2))
    }
  })

  test('wait for a node that is about to return', async () => {
    const world = await openWorld({ waitMs: 10_000 })
    world.network.cut(n1, n2)
    world.network.cut(n1, n3)
    const upload = put(world, 'n1')
    await eventually(async () => expect((await chunkFiles(world.node('n1').disk)).length).toBe(2))
    world.network.heal(n1, n3)
    expect(await upload).toMatchObject({ ok: true })
    await expectWhole(world, 'n3')
  })

  test('succeed while the disk of one other node is full, not while those of two are', async () => {
    const world = await openWorld({ waitMs: 10_000 })
    world.node('n2').disk.capacityBytes = 100_000
    expect(await put(world, 'n1')).toMatchObject({ ok: true })
    await expectWhole(world, 'n2')
    expect(await chunkFiles(world.node('n2').disk)).toEqual([])
    world.node('n3').disk.capacityBytes = 100_000
    const another = blobOf(2, 5 * MIB)
    expect(await put(world, 'n1', another)).toMatchObject({ error: { kind: 'unavailable' } })
    for (const name of ['n1', 'n2']) {
      expect(await world.node(name).store.stat(another.digest)).toMatchObject({ ok: false })
    }
    await eventually(async () => expect((await chunkFiles(world.node('n1').disk)).length).toBe(2))
  })

  test('through a node that is no replica leave nothing there, and are read through it', async () => {
    const world = await openWorld({ nodes: ['n1', 'n2', 'n3', 'n4'] })
    expect(await put(world, 'n4')).toMatchObject({ ok: true })
    await eventually(async () => expect((await publishedAt(world, 'n3')).length).toBe(2))
    await eventually(async () => expect(await chunkFiles(world.node('n4').disk)).toEqual([]))
    await expectWhole(world, 'n4')
    expect(await chunkFiles(world.node('n4').disk)).toEqual([])
  })

  test('of a node that dies leave nothing visible, whenever it dies', async () => {
    const random = seededRandom(5)
    for (let round = 0; round < 12; round++) {
      const world = await openWorld({ seed: round })
      let pieces = Math.floor(random() * 54)
      async function* source() {
        for await (const piece of inPieces(blob.bytes, 100_000)) {
          if (pieces-- === 0) world.crash('n1')
          yield piece
        }
      }
      void world.node('n1').store.put(source())
      await eventually(() => expect(world.nodes.has('n1')).toBe(false))
      for (const name of ['n2', 'n3']) {
        expect(await world.node(name).store.stat(blob.digest)).toMatchObject({ ok: false })
      }
      for (const name of ['n2', 'n3']) await world.node(name).replication.close()
      for (const name of ['n2', 'n3']) {
        const files = await chunkFiles(world.node(name).disk)
        expect(files.filter((path) => path.includes('/tmp/'))).toEqual([])
        await world.node(name).storage.close()
        world.nodes.delete(name)
      }
    }
  })

  test('drop what a dead node has begun to send, without being told', async () => {
    const world = await openWorld()
    const { disk } = world.node('n2')
    world.network.pause(n1)
    void put(world, 'n1')
    await eventually(async () => expect((await chunkFiles(disk)).length).toBe(2))
    world.crash('n1')
    await eventually(async () => expect(await chunkFiles(disk)).toEqual([]))
  })

  test.each([
    { breaks: 3, waitMs: 60_000, outcome: { ok: true } },
    { breaks: Infinity, waitMs: 1_000, outcome: { error: { kind: 'unavailable' } } },
  ])(
    'repeat $breaks lost confirmations until the deadline',
    async ({ breaks, waitMs, outcome }) => {
      const world = await openWorld({ waitMs })
      const { network } = world
      network.cut(n1, n3)
      let confirmations = 0
      network.observe = async (from, to, payload) => {
        const isKeep = decodeRequest(payload.subarray(CALL_HEADER_BYTES))?.kind === 'keep'
        if (!isKeep || ++confirmations > breaks) return
        await new Promise(setImmediate)
        network.cut(from, to)
        network.heal(from, to)
      }
      expect(await put(world, 'n1', blobOf(4, 200_000))).toMatchObject(outcome)
      expect(confirmations).toBeGreaterThan(1)
    },
  )

  test('survive connections that break', async () => {
    const random = seededRandom(11)
    // Each break restarts all transfers on that connection, so a busy machine needs long.
    const world = await openWorld({ seed: 11, breaks: 0.02, delayMs: 2, waitMs: 120_000 })
    const blobs = Array.from({ length: rounds(3, 12) }, (_, i) =>
      blobOf(50 + i, 1 + random() * 6 * MIB),
    )
    const outcomes = await Promise.all(
      blobs.map(({ bytes }, i) =>
        world.node(`n${1 + (i % 3)}`).store.put(inPieces(bytes, 300_000)),
      ),
    )
    expect(outcomes.filter(({ ok }) => !ok)).toEqual([])
    const { store } = world.node('n2')
    for (const { bytes, digest } of blobs) {
      await eventually(async () => expect((await readAll(store, digest)).equals(bytes)).toBe(true))
    }
  })
})

describe('reads', () => {
  async function worldWithBlob(): Promise<BlobWorld> {
    const world = await openWorld()
    await put(world, 'n1')
    for (const name of ['n2', 'n3']) {
      await eventually(async () => expect((await publishedAt(world, name)).length).toBe(2))
    }
    return world
  }

  test('go on at another node where bytes are damaged, and mend them', async () => {
    const world = await worldWithBlob()
    const { disk, maintenance } = world.node('n1')
    for (const path of await publishedAt(world, 'n1')) await rot(disk, path, 600_000)
    await expectWhole(world, 'n1')
    await eventually(() => expect(maintenance.fetcher.fetched).toBe(2))
    for (const id of [n2, n3]) world.network.cut(n1, id)
    await expectWhole(world, 'n1')
  })

  test('go on at another node where a chunk is missing, and bring it back', async () => {
    const world = await worldWithBlob()
    const { disk, maintenance } = world.node('n3')
    for (const path of await publishedAt(world, 'n3')) await disk.unlink(path)
    await expectWhole(world, 'n3')
    await eventually(() => expect(maintenance.fetcher.fetched).toBe(2))
    expect((await publishedAt(world, 'n3')).length).toBe(2)
  })

  test('pass by a node whose copy is damaged as well, and one that is gone', async () => {
    for (const isGone of [true, false]) {
      const world = await worldWithBlob()
      for (const name of ['n1', 'n2']) {
        const { disk } = world.node(name)
        for (const path of await publishedAt(world, name)) await rot(disk, path, 600_000)
      }
      if (isGone) world.network.cut(n1, n2)
      await expectWhole(world, 'n1')
      await eventually(() => expect(world.node('n1').maintenance.fetcher.fetched).toBe(2))
      for (const id of [n2, n3]) world.network.cut(n1, id)
      await expectWhole(world, 'n1')
    }
  })

  test('tell damage from nodes that do not answer', async () => {
    const world = await worldWithBlob()
    for (const name of ['n1', 'n2', 'n3']) {
      const { disk } = world.node(name)
      for (const path of await publishedAt(world, name)) await rot(disk, path, 10)
    }
    await expect(readFrom(world, 'n1')).rejects.toThrow('corrupt')
    world.network.cut(n1, n3)
    await expect(readFrom(world, 'n1')).rejects.toThrow('unavailable')
  })
})

/** A busy machine may take far longer than the second that is Vitest's own patience. */
function eventually(check: () => unknown): Promise<unknown> {
  return vi.waitFor(check, { timeout: 20_000 })
}
