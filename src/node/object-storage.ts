import type { StorageReport } from '../api-types/storage.ts'
import type { Cluster, ClusterOptions } from '../cluster/cluster.driver.ts'
import { unwrap } from './backup/cluster-access.ts'
import { requireOutsideStore } from './backup/outside-store.ts'
import type { StorageSettings } from './config/storage-section.ts'

/**
 * Opens the object store configured in `[storage]`, if any. The S3 client is loaded only when
 * needed.
 */
export async function openObjectStorage(
  settings: StorageSettings | undefined,
): Promise<ClusterOptions['objectStorage']> {
  if (settings === undefined) return undefined
  const { openS3 } = await import('../storage/s3-client/s3.http.ts')
  const store = await openS3(settings.s3)
  return {
    store,
    cacheBytesMax: settings.cache,
    isMovingBack: settings.moveBack,
    requireOutside: (control) =>
      requireOutsideStore(store, async (key) => unwrap(await control.get(key))?.value),
  }
}

/** Returns this node's part of the `aether storage` report. */
export async function createStorageReport(cluster: Cluster): Promise<StorageReport> {
  const storage = await cluster.checkedOffloadStatus()
  if (storage !== undefined) return { storage }
  const { failure, isCounted = true } = cluster.missingStoreStatus() ?? {}
  return { missingStore: failure, isCounting: !isCounted }
}
