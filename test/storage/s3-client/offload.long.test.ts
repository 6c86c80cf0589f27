/** Nodes on disk twins that keep their chunks in a real S3 server. */
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { ChunkCache } from '../../../src/storage/chunk-cache.disk.ts'
import { openS3 } from '../../../src/storage/s3-client/s3.http.ts'
import { BlobWorld, rot } from '../../cluster/blob/blob-world.ts'
import {
  blobOf,
  blobStoreConformance,
  inPieces,
  readAll,
} from '../../support/conformance/blob-store.ts'
import { rounds } from '../../support/fixture/seed.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { BUCKET, SERVERS, startStore } from './fixture.ts'

const MIB = 1_024 * 1_024
/** On a busy machine a sweep rests for twenty times as long as it has read. */
const SWEEP = { interval: 20, timeout: 120_000 }
const CACHE = '/data/chunk-cache'

// `nodes.long.test.ts` keeps its chunks in the other server.
for (const server of rounds(SERVERS.slice(0, 1), SERVERS)) {
  describe(`chunks in ${server}`, () => testsWith(server))
}

function testsWith(server: string) {
  let store: Awaited<ReturnType<typeof startStore>>
  let worlds = 0
  beforeAll(async () => {
    store = await startStore(server)
  })
  afterAll(() => store.close())

  async function objectsBelow(prefix: string): Promise<string[]> {
    return (await store.keys(prefix)).filter((key) => !key.includes('/leases/'))
  }

  /** `settings` apply to the nodes that start from then on. */
  async function openWorld(given = {}, nodes = ['n1', 'n2', 'n3']) {
    const settings = {
      prefix: `world-${++worlds}/`,
      bytesMax: 9 * MIB,
      isMovingBack: false,
      ...given,
    }
    const outside = async (disk, { space }) => {
      const { prefix, bytesMax, isMovingBack } = settings
      if (prefix === undefined) return undefined
      const cache = await ChunkCache.open({ disk, directory: CACHE, space, bytesMax })
      const store = await openS3({ bucket: BUCKET, prefix })
      const dataDirectory = { incarnation: 'disk', inodes: '2/12' }
      const installationFile = `${temporaryDirectory()}/folder`
      const requireOutside = async () => {}
      return { store, cache, isMovingBack, requireOutside, dataDirectory, installationFile }
    }
    const world = await BlobWorld.open({ nodes, replicas: nodes, maintenance: true, outside })
    onTestFinished(async () => {
      store.link.heal()
      await world.close()
    })
    const { prefix } = settings
    const onDisks = async () => (await Promise.all(nodes.map((id) => world.heldBy(id)))).flat()
    return Object.assign(world, {
      settings,
      onDisks,
      keys: () => objectsBelow(prefix),
      untilOffloaded: () => expect.poll(onDisks, SWEEP).toEqual([]),
      async put(blob) {
        const put = await world.node('n1').store.put(inPieces(blob.bytes, MIB))
        expect(put.ok).toBe(true)
        return put.value
      },
      async restart(id: string) {
        await world.start(id, world.crash(id))
        world.place(nodes)
      },
      async has(id: string, blob) {
        return (await readAll(world.node(id).store, blob.digest)).equals(blob.bytes)
      },
    })
  }

  describe('with nothing left on the disk when put resolves', () => {
    blobStoreConformance(async () => {
      const world = await openWorld({}, ['n1'])
      const blobs = world.node('n1').store
      const put = blobs.put.bind(blobs)
      let uploads = 0
      blobs.put = async (...call) => {
        uploads++
        const stored = await put(...call).finally(() => uploads--)
        world.node('n1').maintenance.sweeper.schedule()
        if (uploads === 0) await world.untilOffloaded()
        return stored
      }
      return blobs
    })
  })

  test('every node reads what has left the disks, and its cache stays within its size', async () => {
    const world = await openWorld()
    const blobs = [blobOf(1, 9 * MIB), blobOf(2, 5 * MIB)]
    for (const blob of blobs) await world.put(blob)
    await world.untilOffloaded()
    expect(await world.keys()).toHaveLength(5)
    for (const blob of blobs) expect(await world.has('n3', blob)).toBe(true)
    const names = await world.node('n3').disk.list(CACHE)
    const cachedBytes = names.reduce((sum, name) => sum + Number(name.split('-')[1]), 0)
    expect(cachedBytes).toBeGreaterThan(4 * MIB)
    expect(cachedBytes).toBeLessThanOrEqual(9 * MIB)
    expect(world.logged.filter((line) => line.includes(' warn '))).toEqual([])
  })

  test('in an outage uploads stay on the disks, cached chunks are read, others are unavailable', async () => {
    const world = await openWorld()
    const [old, fresh] = [blobOf(1, MIB), blobOf(2, MIB)]
    await world.put(old)
    await world.untilOffloaded()
    expect(await world.has('n2', old)).toBe(true)
    store.link.cut()
    await world.put(fresh)
    await expect
      .poll(() => world.node('n1').maintenance.offload.status.failure)
      .toMatch(/cannot write/)
    expect(await world.has('n2', old)).toBe(true)
    expect(await world.has('n3', fresh)).toBe(true)
    await expect(world.has('n3', old)).rejects.toThrow('"kind":"unavailable"')
    expect(await world.onDisks()).toHaveLength(3)
    store.link.heal()
    await world.untilOffloaded()
    await expect.poll(() => world.node('n1').maintenance.offload.status.failure).toBeUndefined()
  })

  test('a repair that an offload has overtaken fetches nothing, and counts nothing as lost', async () => {
    const world = await openWorld()
    await world.put(blobOf(1, MIB))
    await world.untilOffloaded()
    const [entry] = await world.chunks()
    expect(await world.node('n2').maintenance.fetcher.fetch(entry)).toBe('unneeded')
  })

  test('a copy that arrives after its chunk was offloaded leaves the disk too', async () => {
    const world = await openWorld()
    const blob = blobOf(1, MIB)
    await world.put(blob)
    await world.untilOffloaded()
    const [entry] = await world.chunks()
    expect(await world.node('n2').maintenance.fetcher.store(entry, blob.bytes)).toBe(true)
    await world.untilOffloaded()
  })

  test('a damaged copy in the cache is fetched again', async () => {
    const world = await openWorld()
    const blob = blobOf(1, MIB)
    await world.put(blob)
    await world.untilOffloaded()
    await rot(world.node('n1').disk, `${CACHE}/${blob.digest}-${MIB}`, 700_000)
    expect(await world.has('n1', blob)).toBe(true)
  })

  test('a damaged object is never served, counts as lost, and a new upload repairs it', async () => {
    const world = await openWorld()
    const blob = blobOf(1, MIB)
    await world.put(blob)
    await world.untilOffloaded()
    const [Key] = await world.keys()
    await store.s3.putObject({ Bucket: BUCKET, Key, Body: blobOf(2, MIB).bytes })
    await expect(world.has('n2', blob)).rejects.toThrow('"kind":"corrupt"')
    const { replicaCounter } = world.node('n1').maintenance
    await expect.poll(() => [...replicaCounter.latest.unreadable]).toEqual([blob.digest])
    await world.put(blob)
    await expect.poll(() => world.node('n1').maintenance.offload.status.offloadedBytes).toBe(MIB)
    await world.untilOffloaded()
    expect(await world.has('n3', blob)).toBe(true)
  })

  test('the same bytes again replace an object whose loss nobody has noticed', async () => {
    const world = await openWorld()
    const blob = blobOf(1, MIB)
    await world.put(blob)
    await world.untilOffloaded()
    const [Key] = await world.keys()
    await store.s3.deleteObject({ Bucket: BUCKET, Key })
    await world.put(blob)
    await world.untilOffloaded()
    expect(await world.has('n3', blob)).toBe(true)
  })

  test('a node with another prefix offloads nothing, until the cluster has moved back', async () => {
    const world = await openWorld({}, ['n1'])
    const { prefix } = world.settings
    const [old, fresh] = [blobOf(1, MIB), blobOf(2, MIB)]
    const status = () => world.node('n1').maintenance.offload.status
    const restartWith = (settings) => Object.assign(world.settings, settings) && world.restart('n1')
    await world.put(old)
    await world.untilOffloaded()
    await restartWith({ prefix: `new-${prefix}` })
    await world.put(fresh)
    await expect.poll(() => status().failure).toMatch(/\/new-.*move_back/)
    expect(await store.keys(`new-${prefix}`)).toEqual([])

    await restartWith({ prefix, isMovingBack: true })
    await expect.poll(status).toMatchObject({ offloadedBytes: 0, localBytes: 2 * MIB })
    store.link.cut()
    await world.node('n1').maintenance.offload.reads.cache.add(old.digest, Buffer.alloc(MIB))
    expect(await world.has('n1', old)).toBe(true)
    store.link.heal()
    await restartWith({ prefix: `new-${prefix}`, isMovingBack: false })
    await world.untilOffloaded()
    expect(await objectsBelow(`new-${prefix}`)).toHaveLength(2)
  })

  test('a damaged copy on the disk does not reach the store', async () => {
    const world = await openWorld()
    const blob = blobOf(1, MIB)
    store.link.cut()
    await world.put(blob)
    const path = `/data/chunks/${blob.digest.slice(0, 2)}/${blob.digest}`
    await expect.poll(world.onDisks).toHaveLength(3)
    await rot(world.node('n1').disk, path, 5)
    store.link.heal()
    await world.untilOffloaded()
    expect(await world.has('n2', blob)).toBe(true)
  })

  test('a delete removes only its own objects, also when blobs share a chunk', async () => {
    const world = await openWorld()
    const long = blobOf(1, 5 * MIB)
    const first = long.bytes.subarray(0, 4 * MIB)
    const [kept, deleted] = [await world.put({ bytes: first }), await world.put(long)]
    await world.untilOffloaded()
    await world.node('n2').store.release(deleted.digest, deleted.reference)
    await expect.poll(world.keys).toEqual([expect.stringContaining(`/${kept.digest}/`)])
    expect(await world.has('n3', { digest: kept.digest, bytes: first })).toBe(true)
  })

  test('a listing collects leftovers, but nothing of another installation or program', async () => {
    const world = await openWorld()
    const other = await openWorld({ prefix: world.settings.prefix }, ['n1'])
    await other.put(blobOf(2, MIB))
    await other.untilOffloaded()
    const [foreign] = await world.keys()
    await world.put(blobOf(1, MIB))
    await world.untilOffloaded()
    const own = (await world.keys()).find((key) => key !== foreign)
    const leftover = own.replace(/\/[0-9a-f]{32}\//, `/${'0'.repeat(32)}/`)
    const note = own.replace(/\/[0-9a-f]{64}\/.*/, '/README')
    for (const Key of [note, leftover]) await store.s3.putObject({ Bucket: BUCKET, Key, Body: 'x' })
    await expect.poll(world.keys).toEqual([foreign, own, note].sort())
  })

  test('no object is deleted while another claimant has a lease', async () => {
    const world = await openWorld({}, ['n1'])
    const { offload } = world.node('n1').maintenance
    const stored = await world.put(blobOf(1, MIB))
    await world.untilOffloaded()
    const keys = await world.keys()
    const Key = keys[0].replace(/\/[0-9a-f]{64}\/.*/, '/leases/rival')
    await store.s3.putObject({ Bucket: BUCKET, Key, Body: 'x' })
    await expect.poll(() => offload.status.deletionFailure).toContain(Key)
    await world.node('n1').store.release(stored.digest, stored.reference)
    await expect.poll(() => offload.status.offloadedBytes).toBe(0)
    for (let check = 0; check < 10; check++) await offload.checkedStatus()
    expect(await world.keys()).toEqual(keys)
    await store.s3.deleteObject({ Bucket: BUCKET, Key })
    await expect.poll(world.keys).toEqual([])
  })

  test('a download fetches each chunk once, also when the cache has no room', async () => {
    const world = await openWorld({ bytesMax: 0 }, ['n1'])
    const blob = blobOf(1, 5 * MIB)
    await world.put(blob)
    await world.untilOffloaded()
    const before = store.link.receivedBytes()
    expect(await world.has('n1', blob)).toBe(true)
    expect(store.link.receivedBytes() - before).toBeLessThan(6 * MIB)
  })

  test('an outage shows in the status while nobody reads or writes, and ends with it', async () => {
    const world = await openWorld({}, ['n1'])
    const { offload } = world.node('n1').maintenance
    await world.put(blobOf(1, MIB))
    await world.untilOffloaded()
    store.link.cut()
    await expect.poll(() => offload.status.failure).toMatch(/cannot read from/)
    store.link.heal()
    await expect.poll(() => offload.status.failure).toBeUndefined()
  })

  test('a node with the wrong prefix or none refuses the read, and marks nothing as lost', async () => {
    const world = await openWorld()
    const blob = blobOf(1, MIB)
    await world.put(blob)
    await world.untilOffloaded()
    world.settings.prefix = 'elsewhere/'
    await world.restart('n2')
    await expect(world.has('n2', blob)).rejects.toThrow(
      /unavailable.*s3:\/\/.*s3:\/\/\S+\/elsewhere/,
    )
    world.settings.prefix = undefined
    await world.restart('n3')
    await expect(world.has('n3', blob)).rejects.toThrow(/unavailable.*s3 .*\[storage\]/)
    await expect
      .poll(() => world.node('n3').maintenance.missingStore.status.failure)
      .toContain(BUCKET)
    expect(world.node('n1').maintenance.offload.status.offloadedBytes).toBe(MIB)
  })
}
