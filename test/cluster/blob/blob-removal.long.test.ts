/** @module-tag full-size */
import { afterEach, expect, test } from 'vitest'
import type { BlobReference, Digest } from '../../../src/base/ids.ts'
import { blobOf, inPieces } from '../../support/conformance/blob-store.ts'
import { seededRandom } from '../../support/twin/random.ts'
import { BlobWorld, chunkFiles } from './blob-world.ts'

const KIB = 1_024

/** The first two begin with the same chunk. */
const long = blobOf(1, 4_200 * KIB)
const bodies = [long.bytes, long.bytes.subarray(0, 4_100 * KIB), blobOf(2, 80 * KIB).bytes]

let world: BlobWorld | undefined
afterEach(async () => {
  await world?.close()
  world = undefined
})

test.each([1, 2, 3])(
  'all nodes have the chunks of blobs that are used, and no others, seed %i',
  async (seed) => {
    const random = seededRandom(seed)
    const anyOf = <T>(values: readonly T[]) => values[Math.floor(random() * values.length)] as T
    world = await BlobWorld.open({ seed, maintenance: true })
    const nodes = [...world.nodes.values()]
    const held: { digest: Digest; reference: BlobReference }[] = []
    const put = async () => {
      const stored = await anyOf(nodes).store.put(inPieces(anyOf(bodies), 100 * KIB))
      if (stored.ok) held.push(stored.value)
    }
    const release = async () => {
      const [one] = held.splice(Math.floor(random() * held.length), 1)
      if (one !== undefined) await anyOf(nodes).store.release(one.digest, one.reference)
    }
    for (let round = 0; round < 30; round++) {
      await Promise.all(Array.from({ length: 5 }, () => (random() < 0.45 ? put() : release())))
    }
    const expected = new Set((await world.chunks()).map(({ digest }) => digest))
    for (const { id, disk, store } of nodes) {
      const found = async () => (await chunkFiles(disk)).map((path) => path.split('/').at(-1))
      await expect.poll(found, { message: id }).toEqual([...expected].sort())
      for (const { digest } of held) expect(await store.stat(digest)).toMatchObject({ ok: true })
    }
    expect(await world.references()).toEqual((await world.chunks()).map((it) => it.digest).sort())
  },
)
