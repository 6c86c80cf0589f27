/** Processes write, copy, delete and collect at once, lose answers and die. No reference goes astray. */
import { expect, onTestFinished, test } from 'vitest'
import { collectGarbage } from '../../src/files/store/collector.ts'
import { CONTENTS, GARBAGE, INLINE, OBJECTS, PARTS } from '../../src/files/store/records.ts'
import { readUsage } from '../../src/files/store/usage.ts'
import { rounds, seeds } from '../support/fixture/seed.ts'
import { bytesOf, md5 } from './client.ts'
import { FilesFixture } from './fixture.ts'
import { ALWAYS, putBytes, readBytes, sourceOf } from './store.ts'

const DAY_MS = 86_400_000
const bucket = 'shared'
const UNKNOWN = { ok: false, error: { kind: 'outcome-unknown', reason: 'the answer was lost' } }

/** Few and equal bodies, so that different objects hold references to the same blob. */
const BODIES = [100, 17_000, 17_001, 70_000].map((size) => bytesOf('body', size))

function randomOf(seed: number): (below: number) => number {
  let draws = 0
  return (below) => bytesOf(`${seed} ${draws++}`, 4).readUInt32BE() % below
}

/** A process whose calls to its node lose their answers, and which dies before or after one. */
function mortal(files: FilesFixture, client, node: string, random) {
  const death = Promise.withResolvers<void>()
  const underWay = new Set<Promise<unknown>>()
  let callsLeft = 5 + random(60)
  const step = async () => {
    if (callsLeft-- > 0) return
    death.resolve()
    await new Promise(() => {})
  }
  const faulty =
    (call) =>
    async (...args) => {
      await step()
      const answer = call(...args)
      // A put whose source belongs to a dead process never ends.
      if (args[0]?.[Symbol.asyncIterator] === undefined) underWay.add(answer)
      const result = await answer
      await step()
      return random(12) === 0 ? UNKNOWN : result
    }
  const space = (name) => {
    const real = client.map.space(name)
    const write = faulty(real.write.bind(real))
    return { get: real.get.bind(real), scan: real.scan.bind(real), write }
  }
  const blobs = {
    newReference: () => client.blobs.newReference(),
    get: (digest, range) => client.blobs.get(digest, range),
    release: faulty(client.blobs.release.bind(client.blobs)),
    put: faulty((pieces, ...rest) => {
      const answer = client.blobs.put(
        untilEnd(pieces, () => underWay.add(answer)),
        ...rest,
      )
      return answer
    }),
  }
  const store = files.serviceOn(node, { map: { space }, blobs }).storeOf('shop')
  return { store, death: death.promise, settled: () => Promise.all(underWay) }
}

async function* untilEnd(pieces, ended) {
  yield* pieces
  ended()
}

/** One random request. The ETag of every object is the MD5 of its bytes here, also with parts. */
async function act(store, random): Promise<unknown> {
  const name = () => ({ bucket, key: `key-${random(4)}` })
  const body = () => BODIES[random(BODIES.length)]
  const derive = (value) => ({ ok: true, value })
  const kind = random(9)
  if (kind < 3) return putBytes(store, name(), body())
  if (kind < 5) return store.objects.copy(name(), name(), { derive, precondition: ALWAYS })
  if (kind < 6) return store.objects.delete(name())
  // With a clock that is far ahead, it also takes the blobs that others are about to use.
  if (kind < 7) return collectGarbage(store.partition, Date.now() + DAY_MS)

  const target = name()
  const created = await store.uploads.create(target, {}, undefined)
  if (!created.ok) return
  const upload = { ...target, id: created.value }
  const putPart = (number) => store.uploads.putPart({ ...upload, number }, sourceOf(body()))
  await Promise.all([putPart(1), putPart(1), putPart(2)])
  const source = await store.objects.open(name())
  if (source.ok) {
    const range = { start: 1, end: source.value.record.sizeBytes }
    await store.uploads.copyPart({ ...upload, number: 2 + random(2) }, {}, source.value, range)
  }
  if (random(4) === 0) return store.uploads.abort(upload)
  const assemble = (_, stored) => {
    const parts = stored.slice(-1)
    return parts.length === 0 ? UNKNOWN : { ok: true, value: { parts, etag: parts[0].etag } }
  }
  return store.uploads.complete(upload, assemble, ALWAYS)
}

test.each(seeds(rounds(2, 12)))(
  'leaks no reference and loses no content, seed %i',
  async (seed) => {
    const files = await FilesFixture.open()
    onTestFinished(() => files.close())
    await files.bucket(bucket)
    const random = randomOf(seed)
    const store = files.service.storeOf('shop')
    const rowsOf = async (table) => (await store.partition.all(table)).value
    const held = async () => {
      const { blobs } = files.node.inside
      const digests = BODIES.flatMap((body) => [0, 1, 2, 3, 4, 5, 6].map((at) => body.subarray(at)))
      const found = digests.map((bytes) => blobs.references(sourceOf(bytes).verify().value.sha256))
      return (await Promise.all(found)).flatMap(({ value }) => value ?? []).sort()
    }

    for (let round = 0; round < 4; round++) {
      const lives = ['n1', 'n2', 'n3'].map(async (node) => {
        const client = files.node.client('files')
        const process = mortal(files, client, node, random)
        const work = async () => {
          for (let count = 0; count < 10; count++) await act(process.store, random)
        }
        const workers = [work(), work()].map((worker) => Promise.race([worker, process.death]))
        await Promise.all(workers)
        await process.settled()
        client.close()
      })
      await Promise.all(lives)
      for (const days of [8, 9, 10]) await files.cleanUpAfter(days * DAY_MS)

      const objects = await rowsOf(OBJECTS)
      for (const { key, value } of objects) {
        const opened = await store.objects.open({ bucket, key: key.slice(bucket.length + 1) })
        expect(md5(await readBytes(store, opened.value))).toBe(value.etag)
      }
      const contents = await rowsOf(CONTENTS)
      const uses = [
        ...objects.map(({ value }) => value.content.id),
        ...(await rowsOf(PARTS)).flatMap(({ value }) => value.segments.map(({ id }) => id)),
      ]
      const counted = [
        ...contents.flatMap(({ key, value }) => Array(value.uses).fill(key)),
        ...(await rowsOf(INLINE)).map(({ key }) => key),
      ]
      expect(counted.sort()).toEqual(uses.sort())
      expect(await rowsOf(GARBAGE)).toEqual([])
      expect(await held()).toEqual(
        contents.flatMap(({ value }) => value.blob?.reference ?? []).sort(),
      )
      const sizeBytes = objects.reduce((sum, { value }) => sum + value.sizeBytes, 0)
      expect((await readUsage(store.partition)).value).toMatchObject([
        { objects: objects.length, sizeBytes, uploads: 0, uploadBytes: 0 },
      ])
    }

    expect(await store.purge(ALWAYS)).toEqual({ ok: true })
    expect(await rowsOf({ prefix: '', decode: String })).toEqual([])
    expect(await held()).toEqual([])
  },
)

test('a bucket is not deleted while another node writes to it', async () => {
  const files = await FilesFixture.open()
  onTestFinished(() => files.close())
  const [one, other] = [files.service.storeOf('shop'), files.serviceOn('n2').storeOf('shop')]
  const outcomes = new Set()
  for (let delay = 0; delay < 16; delay++) {
    const name = { bucket: await files.bucket(), key: 'key' }
    const put = async () => {
      for (let reads = 0; reads < delay; reads++) await other.buckets.get(name.bucket)
      return putBytes(other, name, BODIES[0])
    }
    const [stored, deleted] = await Promise.all([put(), one.buckets.delete(name.bucket)])
    outcomes.add(`${stored.error?.kind ?? 'stored'} ${deleted.error?.kind ?? 'deleted'}`)
  }
  outcomes.delete('NoSuchBucket deleted')
  expect([...outcomes]).toEqual(['stored BucketNotEmpty'])
})

test('the content of a deleted object stays readable for a short time', async () => {
  const files = await FilesFixture.open()
  onTestFinished(() => files.close())
  const store = files.service.storeOf('shop')
  const name = { bucket: await files.bucket(), key: 'key' }
  await putBytes(store, name, BODIES[3])
  const { value: object } = await store.objects.open(name)
  await store.objects.delete(name)

  await files.cleanUpAfter(20_000)
  expect(await readBytes(store, object)).toEqual(BODIES[3])
  await files.cleanUpAfter(DAY_MS)
  await expect(readBytes(store, object)).rejects.toThrow('replaced while it was being read')
})
