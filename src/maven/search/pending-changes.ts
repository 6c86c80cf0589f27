/** Tracks the artifacts that this node has changed but not yet indexed. */

import { INFRA_REPOSITORY } from '../../base/names.ts'
import type { MapOperation } from '../../base/port.ts'
import { isSnapshot } from '../model/version.ts'
import { isStageName } from '../repositories/stage-store.ts'
import { type PartitionKey, parsePartitionKey, partitionKeyOf } from '../store/partition-key.ts'
import { isFileKey } from '../store/record.ts'
import type { UpdateRequest } from './artifact-update.ts'

/** Maximum number of tracked artifacts, about 300 bytes each. A sweep finds any further changes. */
const ARTIFACTS_MAX = 20_000

/** Maximum number of tracked versions per artifact. Beyond it, scanning the artifact is cheaper. */
const VERSIONS_MAX = 20

/**
 * Maximum number of tracked paths in all artifacts, about 200 bytes each. Further changes are found
 * by scanning their versions.
 */
const PATHS_MAX = 20_000

/** The changed versions of an artifact, and the changed files of SNAPSHOTs. Undefined means all. */
type Changes = Reasons & { versions: Set<string> | undefined; paths: Set<string> | undefined }

/** The reasons to update versions whose files have not changed. */
type Reasons = Pick<UpdateRequest, 'isRebuilt' | 'hasNewInputs'>

export class PendingChanges {
  /** Changes by partition key, most recent change last. */
  readonly #changed = new Map<PartitionKey, Changes>()
  #pathCount = 0
  /** Whether changes were dropped because the limit was reached. */
  hasOverflowed = false

  get size(): number {
    return this.#changed.size
  }

  /** Records a write to an artifact's records, and reports whether it affects the index. */
  recordWrite(partitionKey: PartitionKey, operations: readonly MapOperation[]): boolean {
    const { repository, artifactDirectory } = parsePartitionKey(partitionKey)
    if (repository === INFRA_REPOSITORY || isStageName(repository)) return false
    const fileWrites = operations.filter((each) => each.kind !== 'check' && isFileKey(each.sortKey))
    for (const { sortKey } of fileWrites) {
      const versionStart = artifactDirectory.length + 1
      const versionEnd = sortKey.indexOf('/', versionStart)
      // A file outside any version causes a comparison of all versions.
      const versions = versionEnd < 0 ? undefined : [sortKey.slice(versionStart, versionEnd)]
      const paths = versions?.some(isSnapshot) ? [sortKey] : []
      this.#add(partitionKey, { versions, paths })
    }
    return fileWrites.length > 0
  }

  has(partitionKey: PartitionKey): boolean {
    return this.#changed.has(partitionKey)
  }

  add(request: UpdateRequest): void {
    this.#add(partitionKeyOf(request.repository, request.artifactDirectory), request)
  }

  /** Removes and returns the `count` least or most recently changed artifacts. */
  take(count: number, end: 'oldest' | 'newest'): UpdateRequest[] {
    const all = [...this.#changed.keys()]
    const keys = end === 'oldest' ? all.slice(0, count) : all.slice(-count)
    return keys.map((key) => {
      const { versions, paths, ...reasons } = this.#changed.get(key) ?? {}
      this.#pathCount -= paths?.size ?? 0
      this.#changed.delete(key)
      const { repository, artifactDirectory } = parsePartitionKey(key)
      return {
        repository,
        artifactDirectory,
        ...reasons,
        versions: versions && [...versions],
        paths: paths && [...paths],
      }
    })
  }

  #add(key: PartitionKey, added: Reasons & Pick<UpdateRequest, 'versions' | 'paths'>): void {
    const earlier = this.#changed.get(key) ?? { versions: new Set(), paths: new Set() }
    const { versions, paths } = earlier
    // Deleting and setting the key moves it to the end of the map.
    const wasPending = this.#changed.delete(key)
    if (!wasPending && this.size >= ARTIFACTS_MAX) {
      this.hasOverflowed = true
      return
    }
    this.#pathCount -= paths?.size ?? 0
    const changes = {
      ...earlier,
      ...(added.isRebuilt && { isRebuilt: true }),
      ...(added.hasNewInputs && { hasNewInputs: true }),
      versions: addWithinLimit(versions, added.versions, VERSIONS_MAX),
      paths: addWithinLimit(paths, added.paths, PATHS_MAX - this.#pathCount),
    }
    this.#pathCount += changes.paths?.size ?? 0
    this.#changed.set(key, changes)
  }
}

/**
 * Adds to a set. Returns undefined, which means all, if `set` or `added` is undefined, or if the
 * set grows beyond `sizeMax`.
 */
function addWithinLimit(
  set: Set<string> | undefined,
  added: readonly string[] | undefined,
  sizeMax: number,
): Set<string> | undefined {
  if (set === undefined || added === undefined) return undefined
  for (const each of added) set.add(each)
  return set.size <= sizeMax ? set : undefined
}
