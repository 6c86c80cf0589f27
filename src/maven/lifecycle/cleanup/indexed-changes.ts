/** Finds out from the search index which versions have changed, without reading their records. */
import type { MapSpace } from '../../../base/port.ts'
import { ok, type Result } from '../../../base/result.ts'
import type { StoredVersion } from '../../dependencies/stored-needs.ts'
import type { Refusal } from '../../model/refusal.ts'
import { isSnapshot } from '../../model/version.ts'
import { catalogShards } from '../../search/catalog.ts'
import { readVersionSummaries } from '../../search/version-entry.ts'
import { partitionKeyOf } from '../../store/partition-key.ts'
import type { Selection } from './kept-versions.ts'

/** An artifact as it was last seen. Its versions are known only once it has changed. */
type Seen = { readonly totals: string; readonly fingerprints?: ReadonlySet<string> }

export class IndexedChanges {
  readonly #space: MapSpace
  #seen: ReadonlyMap<string, Seen> | undefined

  constructor(space: MapSpace) {
    this.#space = space
  }

  /** Returns at least what was added or changed since the last call. Undefined at the first. */
  async next(): Promise<Result<readonly Selection[] | undefined, Refusal>> {
    const earlier = this.#seen
    const seen = new Map<string, Seen>()
    const changed: Selection[] = []
    for await (const shard of catalogShards(this.#space)) {
      if (!shard.ok) return shard
      for (const { repository, artifactDirectory, ...line } of shard.value) {
        if (line.versions === 0) continue
        const name = partitionKeyOf(repository, artifactDirectory)
        const totals = [line.versions, line.files, line.bytes, line.updatedMs].join()
        const before = earlier?.get(name)
        seen.set(name, before ?? { totals })
        if (earlier === undefined || before?.totals === totals) continue
        const key = { repository, artifactDirectory }
        const summaries = await readVersionSummaries(this.#space, key)
        if (!summaries.ok) return summaries
        const fingerprints = new Set<string>()
        for (const [version, { fingerprint }] of summaries.value) {
          fingerprints.add(version + fingerprint)
          const isSame = version === '' || before?.fingerprints?.has(version + fingerprint)
          if (before?.fingerprints && !isSame) changed.push({ ...key, version })
        }
        if (before?.fingerprints === undefined) changed.push(key)
        seen.set(name, { totals, fingerprints })
      }
    }
    this.#seen = seen
    return ok(earlier && changed)
  }
}

/** Lists the repository's SNAPSHOT versions that have received a file since `sinceMs`. */
export async function findDeployedSnapshots(
  space: MapSpace,
  repository: string,
  sinceMs: number,
): Promise<Result<readonly StoredVersion[], Refusal>> {
  const deployed: StoredVersion[] = []
  for await (const shard of catalogShards(space)) {
    if (!shard.ok) return shard
    for (const line of shard.value) {
      if (line.repository !== repository || line.updatedMs < sinceMs) continue
      const key = { repository, artifactDirectory: line.artifactDirectory }
      const summaries = await readVersionSummaries(space, key)
      if (!summaries.ok) return summaries
      for (const [version, { updatedMs }] of summaries.value) {
        if (isSnapshot(version) && updatedMs >= sinceMs) deployed.push({ ...key, version })
      }
    }
  }
  return ok(deployed)
}
