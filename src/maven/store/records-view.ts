import { ok, type Result } from '../../base/result.ts'
import type { Refusal } from '../model/refusal.ts'
import { EMPTY_SIZE, SCAN_COST } from './fact-views.ts'
import type { ArtifactKey } from './partition-key.ts'
import { isFileKey } from './record.ts'
import type { ArtifactStore, Entry } from './store.ts'
import { partitionKeyOfArtifact, type ReadView, type View } from './view-cache.ts'

/** A record and its decoded form take about twice the memory of a fact. */
const RECORD_SIZE = 2

/** Reads the file records of one version into a view that any change to them discards. */
export async function scanRecords(
  store: ArtifactStore,
  artifact: ArtifactKey,
  version: string,
): Promise<Result<ReadView<readonly Entry[]>, Refusal>> {
  const prefix = `${artifact.artifactDirectory}/${version}/`
  const scanned = await store.scan(partitionKeyOfArtifact(artifact), prefix, (entry) => entry)
  if (!scanned.ok) return scanned
  const value = scanned.value.entries.filter(({ sortKey }) => isFileKey(sortKey))
  const view: View<readonly Entry[]> = {
    value,
    weight: { size: EMPTY_SIZE + RECORD_SIZE * value.length, cost: SCAN_COST + value.length },
    dependsOn: (sortKey) => sortKey.startsWith(prefix) && isFileKey(sortKey),
    apply: () => false,
    complete: async () => ok(value),
  }
  return ok({ view, version: scanned.value.version })
}
