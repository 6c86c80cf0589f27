import { createBlobStore } from '../../src/cluster/blob/blob-store.driver.ts'
import { PARTITION_COUNT } from '../../src/cluster/partition/index.ts'
import { BlobCache } from '../../src/storage/index.ts'
import { openTwinStorage } from '../cluster/fixture.ts'
import { MapWorld, type MapWorldOptions } from '../cluster/map/map-world.ts'
import { DiskTwin } from '../support/twin/disk.ts'
import { deployerNamed, openRepository } from './fixture.ts'

/**
 * Opens the repository on three nodes with a replicated map in memory, whose partitions the first
 * node leads, and on a separate `single` node. The three share their chunks.
 */
export async function openReplicatedRepository(options?: MapWorldOptions) {
  const single = await openRepository('any')
  const world = await MapWorld.open(options)
  const storage = await openTwinStorage(new DiskTwin())
  const maps = [1, 2, 3].map((place) => world.map(place))
  const nodes = maps.map((map) => {
    const parts = { manifests: map.space('blobs'), chunks: storage.chunks, cache: new BlobCache(1) }
    return single.startCore({ map, blobs: createBlobStore(parts) })
  })

  /** Resolves with the upload's outcome, or with the kind of its refusal. */
  async function put(node, path: string, body: Uint8Array, repository = single.repository) {
    const actor = deployerNamed('someone')
    const request = { repository, path, sizeBytes: body.length, actor, mayBeBuild: true }
    const upload = await node.deployer.begin(request)
    const stored = upload.ok ? await upload.value.receive(ReadableStream.from([body])) : upload
    return stored.ok ? stored.value.outcome : stored.error.kind
  }

  /** Waits until the followers have stored every write. */
  async function replicated() {
    const [primary, ...followers] = maps.map(({ replicas }) => replicas)
    const isBehind = (partition) =>
      followers.some(
        (host) => host.opened(partition)?.version().seq < primary.opened(partition)?.version().seq,
      )
    while (PARTITIONS.some(isBehind)) await new Promise(setImmediate)
  }

  return {
    single,
    world,
    nodes,
    put,
    replicated,
    confirmedReads: () => maps[0].replicas.health().reads,
    async [Symbol.asyncDispose]() {
      await world.stop()
      await storage.close()
      await single.close()
    },
  }
}

const PARTITIONS = Array.from({ length: PARTITION_COUNT }, (_, partition) => partition)
