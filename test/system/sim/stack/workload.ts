/** Clients that store records and blobs through any node, and what they were promised. */

import { hex, utf8 } from '../../../../src/base/bytes.ts'
import { sha256 } from '../../../../src/base/hash.ts'
import type { Digest, PartitionId, RequestId } from '../../../../src/base/ids.ts'
import { partitionOfChunk } from '../../../../src/cluster/blob/chunk-placement.ts'
import { INLINE_BLOB_BYTES_MAX } from '../../../../src/cluster/blob/manifest.ts'
import type { Cluster } from '../../../../src/cluster/cluster.driver.ts'
import { entryKey, entryPrefix } from '../../../../src/cluster/map/key.ts'
import { partitionOf } from '../../../../src/cluster/map/partitioning.ts'
import { fail } from '../property.ts'
import type { Random } from '../random.ts'
import type { Machine } from './machine.ts'
import { sleep } from './runtime.ts'
import type { Site } from './site.ts'

/** Something that was acknowledged. A blob has one chunk. */
export type Item = { readonly name: string; readonly partition: PartitionId } & (
  | { readonly kind: 'record'; readonly key: Uint8Array }
  | { readonly kind: 'blob'; readonly digest: Digest }
)

const SPACE = 'simulated'
const SORT_KEY = 'value'
const PAUSE_MS = 400

export class Workload {
  readonly acknowledged: Item[] = []
  readonly #site: Site
  #begun = 0

  constructor(site: Site) {
    this.#site = site
  }

  get unacknowledged(): number {
    return this.#begun - this.acknowledged.length
  }

  /** Writes for so long, and resolves when every write has ended. Most partitions get none. */
  async write(seconds: number, random: Random): Promise<void> {
    const writes: Promise<void>[] = []
    for (let elapsedMs = 0; elapsedMs < seconds * 1_000; elapsedMs += PAUSE_MS) {
      const name = `item ${++this.#begun}`
      const store = random.chance(0.4) ? storeBlob : storeRecord
      const stored = random.pick(this.#site.machines).call((cluster) => store(cluster, name))
      writes.push(stored.then((item) => void (item && this.acknowledged.push(item))))
      await sleep(PAUSE_MS)
    }
    await Promise.all(writes)
  }

  /** Stores everything that was acknowledged again, as the restore of a backup does. */
  async restoreTo(machine: Machine): Promise<void> {
    for (const { kind, name } of this.acknowledged.splice(0)) {
      const store = kind === 'blob' ? storeBlob : storeRecord
      const item = await machine.call((cluster) => store(cluster, name))
      this.acknowledged.push(item ?? fail('progress', `${name} cannot be restored`))
    }
  }

  /** Every node reads all that was acknowledged. */
  async readEverywhere(): Promise<void> {
    const reads = this.#site.machines.map(async (machine) => {
      for (const item of this.acknowledged) {
        const problem = await machine.call((cluster) => problemOf(cluster, item))
        if (problem !== 'none') fail('durability', `${machine.id} reads ${item.name}: ${problem}`)
      }
    })
    await Promise.all(reads)
  }
}

export async function storeRecord({ map }: Cluster, name: string): Promise<Item | undefined> {
  const put = { kind: 'put', sortKey: SORT_KEY, value: utf8(name) } as const
  const written = await map.space(SPACE).write(name, [put], { requestId: name as RequestId })
  if (!written.ok) return undefined
  const partition = partitionOf(SPACE, name)
  const key = entryKey(entryPrefix(partition, SPACE, name), SORT_KEY).slice()
  return { kind: 'record', name, partition, key }
}

export async function storeBlob({ blobs }: Cluster, name: string): Promise<Item | undefined> {
  async function* bytes() {
    yield Buffer.alloc(INLINE_BLOB_BYTES_MAX + 1, `${name};`)
  }
  const stored = await blobs.put(bytes())
  if (!stored.ok) return undefined
  const { digest } = stored.value
  return { kind: 'blob', name, partition: partitionOfChunk(digest), digest }
}

export async function problemOf(cluster: Cluster, item: Item): Promise<string> {
  const failure = await readFailureOf(cluster, item)
  if (failure === undefined) return 'none'
  return 'reason' in failure ? failure.reason : JSON.stringify(failure)
}

/** Reads an item. Resolves with undefined if it is intact, and otherwise with the error. */
export async function readFailureOf({ map, blobs }: Cluster, item: Item) {
  if (item.kind === 'record') {
    const found = await map.space(SPACE).get(item.name, SORT_KEY)
    if (!found.ok) return found.error
    const isIntact = `${Buffer.from(found.value?.value ?? [])}` === item.name
    return isIntact ? undefined : { kind: 'wrong', reason: 'another value' }
  }
  const reader = await blobs.get(item.digest)
  if (!reader.ok) return reader.error
  const pieces: Buffer[] = []
  let piece = await reader.value.next()
  for (; piece.ok && piece.value; piece = await reader.value.next()) {
    pieces.push(Buffer.from(piece.value))
  }
  reader.value.close()
  if (!piece.ok) return piece.error
  const isIntact = hex(sha256(Buffer.concat(pieces))) === item.digest
  return isIntact ? undefined : { kind: 'wrong', reason: 'other bytes' }
}
