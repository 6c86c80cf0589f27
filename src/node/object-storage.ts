import { Gauge, type Registry } from 'prom-client'
import type { Cluster, ClusterOptions } from '../cluster/cluster.driver.ts'
import type { StorageSettings } from './config/storage-section.ts'

/** The store that `[storage]` names. Only then is the client library loaded. */
export async function objectStorageOf(
  settings: StorageSettings | undefined,
): Promise<ClusterOptions['objectStorage']> {
  if (settings === undefined) return undefined
  const { openS3 } = await import('../object-store/s3.http.ts')
  const store = await openS3(settings.s3)
  return { store, cacheBytesMax: settings.cache, isMovingBack: settings.moveBack }
}

/** The metrics exist only on a node with `[storage]`. */
export function showObjectStorage(registry: Registry, cluster: Cluster): void {
  if (cluster.offloadStatus() === undefined) return
  new Gauge({
    name: 'aether_storage_bytes',
    help: 'Content of large files in the partitions that this node leads, and in its cache.',
    labelNames: ['place'],
    registers: [registry],
    collect() {
      const status = cluster.offloadStatus()
      this.set({ place: 'object_store' }, status?.offloadedBytes ?? 0)
      this.set({ place: 'disks' }, status?.localBytes ?? 0)
      this.set({ place: 'cache' }, status?.cacheBytes ?? 0)
    },
  })
  new Gauge({
    name: 'aether_storage_failing',
    help: '1 while content cannot move to or from the object store.',
    registers: [registry],
    collect() {
      this.set(Number(cluster.offloadStatus()?.failure !== undefined))
    },
  })
}
