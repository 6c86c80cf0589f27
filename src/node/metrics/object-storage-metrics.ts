import { Gauge, type Registry } from 'prom-client'
import type { Cluster } from '../../cluster/cluster.driver.ts'

/**
 * Registers the object storage metrics. They have values only if the node has or needs `[storage]`.
 */
export function registerObjectStorageMetrics(registry: Registry, cluster: Cluster): void {
  new Gauge({
    name: 'aether_storage_failing',
    help: 'Whether writes, reads or deletes in the object store are failing (1 or 0).',
    registers: [registry],
    collect() {
      const isFailing = isStorageFailing(cluster)
      if (isFailing === undefined) this.remove()
      else this.set(Number(isFailing))
    },
  })
  if (cluster.offloadStatus() === undefined) return
  new Gauge({
    name: 'aether_storage_bytes',
    help: 'Size of large files, by location. Covers the local cache and the partitions that this node leads.',
    labelNames: ['place'],
    registers: [registry],
    collect() {
      const status = cluster.offloadStatus()
      this.set({ place: 'object_store' }, status?.offloadedBytes ?? 0)
      this.set({ place: 'disks' }, status?.localBytes ?? 0)
      this.set({ place: 'cache' }, status?.cacheBytes ?? 0)
    },
  })
}

/**
 * Reports whether the object store is failing. Returns undefined if there is no object store, or it
 * has not been checked yet.
 */
function isStorageFailing(cluster: Cluster): boolean | undefined {
  const status = cluster.offloadStatus()
  const failure =
    status?.failure ?? status?.deletionFailure ?? cluster.missingStoreStatus()?.failure
  if (failure !== undefined) return true
  return status?.isChecked ? false : undefined
}
