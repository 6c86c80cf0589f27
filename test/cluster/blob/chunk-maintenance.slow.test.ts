import { afterEach, describe, expect, test, vi } from 'vitest'
import { err } from '../../../src/base/result.ts'
import { partitionOfChunk } from '../../../src/cluster/blob/chunk-placement.ts'
import { INDEXED_KEY } from '../../../src/cluster/blob/references/index-backfill.driver.ts'
import { blobOf, inPieces, readAll } from '../../support/conformance/blob-store.ts'
import { BlobWorld, type BlobWorldOptions, chunkPath, rot } from './blob-world.ts'

const FIVE = ['n1', 'n2', 'n3', 'n4', 'n5']
const threeOfFive = (partition: number) => [0, 1, 2].map((at) => FIVE[(partition + at) % 5])

/** Each is one chunk, so their digests are those of their chunks. */
const blobs = Array.from({ length: 8 }, (_, seed) => blobOf(seed, 70_000))
const [blob, other] = blobs
const twoSegments = blobOf(20, 300_000)

let world: BlobWorld
afterEach(async () => {
  await world.close()
  expect(world.network.malformed).toBe(0)
})

const eventually = (check: () => unknown) => vi.waitFor(check, { timeout: 20_000, interval: 10 })
const totals = (name: string) => world.node(name).maintenance.repair.totals
const SETTLED = { missing: 0, lost: 0, isCatchingUp: false }

async function open(options: BlobWorldOptions = {}): Promise<void> {
  world = await BlobWorld.open({ maintenance: true, waitMs: 2_000, ...options })
  if (world.isUpgraded) await indexed()
}

function indexed() {
  const nodes = [...world.nodes.values()]
  return eventually(() =>
    expect(nodes.every(({ maintenance }) => maintenance.isIndexed)).toBe(true),
  )
}

async function put(name: string, { bytes } = blob) {
  const stored = await world.node(name).store.put(inPieces(bytes, 50_000))
  if (!stored.ok) throw new Error(stored.error.kind)
  const { digest, reference } = stored.value
  return (through = name) => world.node(through).store.release(digest, reference)
}

async function holdersOf({ digest }): Promise<string[]> {
  const names = [...world.nodes.keys()].sort()
  const held = await Promise.all(names.map((name) => world.heldBy(name)))
  return names.filter((_, at) => held[at].includes(digest))
}

const heldOn = (names: readonly string[], which = blob) =>
  eventually(async () => expect(await holdersOf(which)).toEqual([...names].sort()))

async function allOnTheirReplicas(): Promise<void> {
  for (const each of blobs) await heldOn(threeOfFive(partitionOfChunk(each.digest)), each)
}

async function expectReadable(name: string, { digest, bytes } = blob): Promise<void> {
  expect((await readAll(world.node(name).store, digest)).equals(bytes)).toBe(true)
}

/** Resolves when every node has finished a sweep that began after the call. */
async function sweepAll(): Promise<void> {
  const marker = blobOf(99, 66_000)
  for (const { storage } of world.nodes.values()) {
    for (let round = 0; round < 2; round++) {
      const stage = storage.chunks.stage()
      await stage.append(marker.bytes)
      await stage.seal(marker.digest)
      await stage.publish()
      await stage.end('unknown')
      await heldOn([], marker)
    }
  }
}

/** Holds up the next write to the space; `reached` resolves when it is there. */
function holdWrite(space: string, kind = 'put') {
  const [reached, released] = [Promise.withResolvers(), Promise.withResolvers()]
  world.beforeWrite = (name, operations) => {
    if (name !== space || operations[0].kind !== kind) return undefined
    world.beforeWrite = () => undefined
    reached.resolve()
    return released.promise
  }
  return { reached: reached.promise, release: released.resolve }
}

describe('repair', () => {
  test('refills each of five emptied disks in turn, without a read', async () => {
    await open({ nodes: FIVE, replicas: threeOfFive })
    for (const each of blobs) await put('n1', each)
    await allOnTheirReplicas()
    for (const name of FIVE) {
      world.crash(name)
      await world.start(name)
      expect(totals(name).isCatchingUp).toBe(true)
      await eventually(() => expect(totals(name)).toEqual(SETTLED))
      for (const each of blobs) expect(await holdersOf(each)).toHaveLength(3)
    }
  })

  test('fetches a chunk whose reference comes without it, as soon as a source is back', async () => {
    await open()
    for (const name of ['n1', 'n2']) world.network.cut(name, 'n3')
    await put('n1')
    await eventually(() => expect(totals('n3')).toEqual({ ...SETTLED, missing: 1 }))
    world.network.heal('n2', 'n3')
    await eventually(() => expect(totals('n3')).toEqual(SETTLED))
    expect(await holdersOf(blob)).toEqual(['n1', 'n2', 'n3'])
  })

  test('fetches what a full disk had refused', async () => {
    await open()
    world.node('n3').disk.capacityBytes = 50_000
    await put('n1')
    await eventually(() => expect(totals('n3')).toEqual({ ...SETTLED, missing: 1 }))
    world.node('n3').disk.capacityBytes = Number.POSITIVE_INFINITY
    await heldOn(['n1', 'n2', 'n3'])
  })

  test('makes a good copy from copies that are all damaged in different places', async () => {
    await open({ nodes: ['n1', 'n2'], replicas: ['n1', 'n2'] })
    await put('n1', twoSegments)
    await rot(world.node('n1').disk, chunkPath(twoSegments.digest), 10)
    await rot(world.node('n2').disk, chunkPath(twoSegments.digest), 290_000)
    await expectReadable('n1', twoSegments)
    const { maintenance, storage } = world.node('n1')
    await eventually(() => expect(maintenance.fetcher.fetched).toBe(1))
    expect(await storage.chunks.verify(twoSegments.digest)).toBe('intact')
  })

  test('reports damage that it cannot repair, until the same bytes are stored again', async () => {
    await open({ nodes: ['n1'], replicas: ['n1'] })
    await put('n1')
    await rot(world.node('n1').disk, chunkPath(blob.digest), 10)
    await expect(expectReadable('n1')).rejects.toThrow('corrupt')
    await eventually(() => expect(totals('n1')).toEqual({ ...SETTLED, missing: 1, lost: 1 }))
    expect(world.logged.filter((line) => /warn .* is damaged/.test(line))).toHaveLength(1)
    await put('n1')
    await eventually(() => expect(totals('n1')).toEqual(SETTLED))
    await expectReadable('n1')
  })
})

describe('the replica counter', () => {
  const countsOf = (name: string) => world.node(name).maintenance.replicaCounter.latest

  test('counts the chunks that lack copies, and knows who has the last one', async () => {
    await open()
    for (const each of blobs.slice(0, 3)) await put('n1', each)
    for (const each of blobs.slice(0, 3)) await heldOn(['n1', 'n2', 'n3'], each)
    world.crash('n3')
    await eventually(() => expect(countsOf('n1').byCopies).toEqual([0, 0, 3]))
    const { disk, maintenance } = world.node('n1')
    disk.capacityBytes = 1
    for (const { digest } of [blob, other]) await disk.unlink(chunkPath(digest))
    await world.node('n2').disk.unlink(chunkPath(blob.digest))
    expect(await maintenance.replicaCounter.recount(new AbortController().signal)).toEqual({
      byCopies: [1, 1, 1],
      lastCopies: new Map(Object.entries({ n2: 1, n3: 1 })),
      unreadable: new Set([blob.digest]),
    })
  })

  test('ends with the lack, without another count, and tells its age meanwhile', async () => {
    await open()
    await put('n1')
    await heldOn(['n1', 'n2', 'n3'])
    const { replicaCounter } = world.node('n1').maintenance
    expect(replicaCounter.ageMs).toBeUndefined()
    world.crash('n3')
    await eventually(() => expect(countsOf('n1').byCopies).toEqual([0, 0, 1]))
    await eventually(() => expect(replicaCounter.ageMs).toBeGreaterThan(0))
    world.place(['n1', 'n2'])
    expect([countsOf('n1').byCopies, replicaCounter.ageMs]).toEqual([[], undefined])
  })

  test('knows the files whose references were lost with their partitions', async () => {
    await open()
    await put('n1')
    await heldOn(['n1', 'n2', 'n3'])
    world.place(['(lost)'], { primary: '(lost)' })
    const references = world.map.space('chunks')
    const [{ sortKey }] = (await references.scan(blob.digest, '')).value.entries
    await references.write(blob.digest, [{ kind: 'delete', sortKey }], { requestId: 'loss' })
    for (const { disk } of world.nodes.values()) await disk.unlink(chunkPath(blob.digest))
    world.place(['n1', 'n2', 'n3'])
    await eventually(() => expect([...countsOf('n1').unreadable]).toEqual([blob.digest]))
  })
})

describe('a move', () => {
  const progress = (name: string) =>
    world.node(name).maintenance.repair.partitionChunks(partitionOfChunk(blob.digest))

  test('is complete when the learner has the chunks', async () => {
    await open({ nodes: ['n1', 'n2', 'n3', 'n4'] })
    await put('n1')
    // All nodes see the shared map: let n4 finish with the new reference first.
    await eventually(() => expect(progress('n4').isComplete).toBe(true))
    for (const name of ['n1', 'n2', 'n3']) world.network.cut(name, 'n4')
    world.place(['n1', 'n2', 'n3'], { learners: ['n4'] })
    expect(progress('n4').isComplete).toBe(false)
    await eventually(() => expect(totals('n4')).toEqual({ ...SETTLED, missing: 1 }))
    expect(progress('n4')).toEqual({ bytes: 70_000, missingBytes: 70_000, isComplete: false })
    world.network.heal('n2', 'n4')
    await eventually(() => expect(progress('n4').isComplete).toBe(true))
    expect(await world.heldBy('n4')).toEqual([blob.digest])
  })

  test('does not wait for a chunk that no node has', async () => {
    await open({ nodes: ['n1', 'n2'], replicas: ['n1'] })
    await put('n1')
    await world.node('n1').disk.unlink(chunkPath(blob.digest))
    world.place(['n1'], { learners: ['n2'] })
    await eventually(() => expect(progress('n2').isComplete).toBe(true))
    expect(totals('n2')).toMatchObject({ missing: 1, lost: 1 })
  })

  test('leaves the old copy until the move has ended and all replicas have the chunk', async () => {
    await open({ nodes: ['n1', 'n2', 'n3', 'n4'] })
    await put('n1')
    await heldOn(['n1', 'n2', 'n3'])
    world.crash('n4')
    world.place(['n1', 'n2', 'n4'])
    await sweepAll()
    expect(await holdersOf(blob)).toEqual(['n1', 'n2', 'n3'])
    world.place(['n1', 'n2', 'n4'], { former: ['n3'] })
    await world.start('n4')
    await heldOn(['n1', 'n2', 'n3', 'n4'])
    await sweepAll()
    expect(await holdersOf(blob)).toContain('n3')
    world.place(['n1', 'n2', 'n4'])
    await heldOn(['n1', 'n2', 'n4'])
  })

  test('during an upload has the chunk on a majority of the new row when that is answered', async () => {
    world = await BlobWorld.open({ nodes: FIVE, waitMs: 2_000 })
    const write = holdWrite('chunks')
    const upload = put('n1')
    await heldOn(['n1', 'n2', 'n3'])
    // This node's table is older than the epoch in which the reference is committed.
    world.place(['n1', 'n2', 'n3'], { epoch: 0 })
    write.release()
    await eventually(async () => expect(await world.references()).toHaveLength(1))
    world.place(['n3', 'n4', 'n5'])
    await upload
    const holders = await holdersOf(blob)
    expect(holders.filter((name) => name > 'n2').length).toBeGreaterThanOrEqual(2)
  })
})

describe('space', () => {
  test('comes back on five nodes while one is down, and on that one when it returns', async () => {
    await open({ nodes: FIVE, replicas: threeOfFive })
    const releases = []
    for (const each of blobs) releases.push(await put('n1', each))
    await allOnTheirReplicas()
    const disk = world.crash('n5')
    for (const release of releases.slice(1)) await release('n2')
    for (const each of blobs.slice(1)) await heldOn([], each)
    await world.start('n5', disk)
    for (const each of blobs.slice(1)) await heldOn([], each)
    expect(await holdersOf(blob)).toHaveLength(3)
    expect(await world.references()).toEqual([blob.digest])
  })

  test('of a blob that is being read comes back when the reader is closed', async () => {
    await open({ nodes: ['n1'], replicas: ['n1'] })
    const release = await put('n1')
    const reader = (await world.node('n1').store.get(blob.digest)).value
    await release()
    await sweepAll()
    expect((await reader.next()).value).toHaveLength(70_000)
    reader.close()
    await heldOn([])
  })

  test('of an upload is not taken while its references are on their way', async () => {
    await open()
    const write = holdWrite('chunks')
    const upload = put('n1')
    await heldOn(['n1', 'n2', 'n3'])
    await sweepAll()
    expect(await holdersOf(blob)).toHaveLength(3)
    write.release()
    await upload
  })

  test('that replicas have swept after a restart is filled again before the upload is answered', async () => {
    await open({ replicas: ['n2', 'n3'] })
    const write = holdWrite('chunks')
    const upload = put('n1')
    await heldOn(['n2', 'n3'])
    // By then the replicas have also answered, so the upload sends nothing again by itself.
    await sweepAll()
    for (const name of ['n2', 'n3']) await world.start(name, world.crash(name))
    await heldOn([])
    write.release()
    await upload
    expect(await holdersOf(blob)).toEqual(['n2', 'n3'])
  })

  test('of a blob that is stored again while its references are being removed is not taken', async () => {
    await open()
    const release = await put('n1')
    const removal = holdWrite('chunks', 'delete')
    const releasing = release()
    await removal.reached
    await put('n2')
    removal.release()
    await releasing
    await sweepAll()
    expect(await world.references()).toEqual([blob.digest])
    await expectReadable('n3')
  })

  test('is not taken when this node lacks a reference that the primary has', async () => {
    await open({ nodes: ['n1'], replicas: ['n1'] })
    await put('n1')
    const { entriesHere } = world.map
    world.map.entriesHere = async function* () {}
    await sweepAll()
    world.map.entriesHere = entriesHere
    await expectReadable('n1')
  })
})

describe('references without a manifest', () => {
  const collect = async () => {
    const { catalog, index } = world.node('n2').maintenance
    const [chunk] = await Array.fromAsync(catalog.chunksIn(partitionOfChunk(blob.digest)))
    return index.pruneAndListBlobs(chunk)
  }

  test('are collected, with their chunks', async () => {
    await open({ graceMs: 0 })
    const write = holdWrite('blobs')
    write.release(err({ kind: 'outcome-unknown', reason: 'the primary has died' }))
    await expect(put('n1')).rejects.toThrow('outcome-unknown')
    expect(await collect()).toEqual([])
    await heldOn([])
  })

  test('that are collected before the manifest arrives make the upload write new ones', async () => {
    await open({ graceMs: 0 })
    const write = holdWrite('blobs')
    const upload = put('n1')
    await write.reached
    await collect()
    expect(await world.references()).toEqual([])
    write.release()
    await upload
    expect(await collect()).toEqual([blob.digest])
    await sweepAll()
    await expectReadable('n3')
  })
})

describe('blobs of an earlier release', () => {
  test('get their references, then their missing copies; nothing is swept before', async () => {
    await open({ nodes: FIVE, replicas: threeOfFive, isUpgraded: false })
    for (const each of blobs) await put('n1', each)
    await allOnTheirReplicas()
    expect(await world.references()).toEqual([])
    const requestId = 'as before blobs had references'
    const operations = [{ kind: 'delete', sortKey: 'references' }]
    await world.map.space('blobs').write(other.digest, operations, { requestId })
    const write = holdWrite('chunks')
    world.isUpgraded = true
    await write.reached
    await world.start('n1', world.crash('n1'))
    await world.start('n2', world.crash('n2'))
    for (const digest of await world.heldBy('n3'))
      await world.node('n3').disk.unlink(chunkPath(digest))
    write.release()
    await indexed()
    await allOnTheirReplicas()
    expect(world.node('n4').maintenance.backfill.unreferencedBytes).toBe(70_000)
    await eventually(async () => expect(await world.references()).toHaveLength(blobs.length))
  })

  test('are neither swept nor moved while their references cannot be written', async () => {
    await open({ isUpgraded: false })
    await put('n1')
    await heldOn(['n1', 'n2', 'n3'])
    let refusals = 0
    world.beforeWrite = () => ++refusals && err({ kind: 'unavailable', reason: 'no quorum' })
    world.isUpgraded = true
    for (const { maintenance } of world.nodes.values()) maintenance.sweeper.schedule()
    await eventually(() => expect(refusals).toBeGreaterThan(40))
    expect(world.control.has(INDEXED_KEY)).toBe(false)
    expect(await holdersOf(blob)).toHaveLength(3)
    const { repair } = world.node('n1').maintenance
    expect(repair.partitionChunks(partitionOfChunk(blob.digest)).isComplete).toBe(false)
  })

  test('are fetched by their manifests during the upgrade', async () => {
    await open({ isUpgraded: false })
    const disk = world.crash('n3')
    await put('n1')
    await world.start('n3', disk)
    await eventually(() => expect(totals('n3')).toEqual(SETTLED))
    expect(await holdersOf(blob)).toHaveLength(3)
  })
})
