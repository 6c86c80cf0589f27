/** Tracks the artifacts that this node has changed but not yet indexed. */
import type { MapOperation } from '../../base/port.ts'
import { UNINDEXED } from '../policy/access/scope.ts'
import { isStageName } from '../repositories/stage-store.ts'
import { type PartitionKey, parsePartitionKey, partitionKeyOf } from '../store/partition-key.ts'
import { isFileKey } from '../store/record.ts'
import type { UpdateRequest } from './artifact-update.ts'

/** Maximum number of tracked artifacts, about 300 bytes each. A sweep finds any further changes. */
const ARTIFACTS_MAX = 20_000

/** Maximum number of tracked versions per artifact. Beyond it, scanning the artifact is cheaper. */
const VERSIONS_MAX = 20

export class PendingChanges {
  /** Changed versions by partition key, most recent change last. Undefined means all versions. */
  readonly #changed = new Map<PartitionKey, Set<string> | undefined>()
  /** Whether changes were dropped because the limit was reached. */
  hasOverflowed = false

  get size(): number {
    return this.#changed.size
  }

  /** Records a write to an artifact's records, and reports whether it affects the index. */
  recordWrite(partitionKey: PartitionKey, operations: readonly MapOperation[]): boolean {
    const { repository, artifactDirectory } = parsePartitionKey(partitionKey)
    if (repository === UNINDEXED || isStageName(repository)) return false
    const fileWrites = operations.filter((it) => it.kind !== 'check' && isFileKey(it.sortKey))
    for (const { sortKey } of fileWrites) {
      const start = artifactDirectory.length + 1
      const end = sortKey.indexOf('/', start)
      this.#add(partitionKey, end < 0 ? undefined : [sortKey.slice(start, end)])
    }
    return fileWrites.length > 0
  }

  has(partitionKey: PartitionKey): boolean {
    return this.#changed.has(partitionKey)
  }

  add({ repository, artifactDirectory, versions }: UpdateRequest): void {
    this.#add(partitionKeyOf(repository, artifactDirectory), versions)
  }

  /** Removes and returns the `count` least or most recently changed artifacts. */
  take(count: number, end: 'oldest' | 'newest'): UpdateRequest[] {
    const all = [...this.#changed.keys()]
    const keys = end === 'oldest' ? all.slice(0, count) : all.slice(-count)
    return keys.map((key) => {
      const versions = this.#changed.get(key)
      this.#changed.delete(key)
      const { repository, artifactDirectory } = parsePartitionKey(key)
      return { repository, artifactDirectory, versions: versions && [...versions] }
    })
  }

  #add(key: PartitionKey, added: readonly string[] | undefined): void {
    const versions = this.#changed.has(key) ? this.#changed.get(key) : new Set<string>()
    // Deleting and setting the key moves it to the end of the map.
    const wasPending = this.#changed.delete(key)
    if (!wasPending && this.size >= ARTIFACTS_MAX) {
      this.hasOverflowed = true
      return
    }
    for (const version of added ?? []) versions?.add(version)
    const tracksVersions =
      added !== undefined && versions !== undefined && versions.size <= VERSIONS_MAX
    this.#changed.set(key, tracksVersions ? versions : undefined)
  }
}
