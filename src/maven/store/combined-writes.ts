import {
  type MapOperation,
  type MapSpace,
  OPERATIONS_MAX,
  WRITE_BYTES_MAX,
} from '../../base/port.ts'
import type { ArtifactStore } from './store.ts'

/** Maximum size of one UTF-16 code unit of a key in UTF-8. */
const CHARACTER_BYTES_MAX = 3

type WriteResult = ReturnType<ArtifactStore['write']>

/** Writes that are sent as a single write. */
type Group = {
  readonly operations: MapOperation[]
  readonly written: WriteResult
  writes: number
  sizeBytes: number
}

/**
 * Merges concurrent writes to one partition key into a single write, such as the files of an
 * artifact during an import. After a conflict each write is retried separately, so that it gets its
 * own result.
 */
export class CombinedWrites {
  readonly #store: ArtifactStore
  readonly #gather: () => Promise<void>
  /** Groups that still accept writes, by partition key. */
  readonly #open = new Map<string, Group>()

  /**
   * `gather` is called for the first write of a group, and resolves once related writes have had
   * time to arrive.
   */
  constructor(store: ArtifactStore, gather: () => Promise<void>) {
    this.#store = store
    this.#gather = gather
  }

  /** Writes like `ArtifactStore.write`. All calls must use the same `space`. */
  async write(
    space: MapSpace,
    partitionKey: string,
    operations: readonly MapOperation[],
  ): WriteResult {
    const group = this.#addToGroup(space, partitionKey, operations)
    group.writes += 1
    group.sizeBytes += sizeOf(operations)
    const written = await group.written
    const isSharedConflict = !written.ok && written.error.kind === 'conflict' && group.writes > 1
    return isSharedConflict ? this.#store.write(space, partitionKey, operations) : written
  }

  /** Adds the operations to the open group if they can join it, and otherwise to a new group. */
  #addToGroup(space: MapSpace, partitionKey: string, operations: readonly MapOperation[]): Group {
    const open = this.#open.get(partitionKey)
    if (open !== undefined) {
      const added = operations.filter(
        (operation) => !open.operations.some((queued) => isSameAbsenceCheck(queued, operation)),
      )
      if (canJoin(open, added)) {
        open.operations.push(...added)
        return open
      }
    }
    const group = this.#begin(space, partitionKey)
    group.operations.push(...operations)
    return group
  }

  #begin(space: MapSpace, partitionKey: string): Group {
    const written = this.#gather().then(() => {
      if (this.#open.get(partitionKey) === group) this.#open.delete(partitionKey)
      return this.#store.write(space, partitionKey, group.operations)
    })
    const group: Group = { operations: [], written, writes: 0, sizeBytes: 0 }
    this.#open.set(partitionKey, group)
    return group
  }
}

/**
 * Reports whether both operations check that the same entry is absent. Such duplicates occur
 * because every file of a version checks that the version is not reserved.
 */
function isSameAbsenceCheck(a: MapOperation, b: MapOperation): boolean {
  const checksAbsence = ({ kind, condition }: MapOperation) =>
    kind === 'check' && condition === 'absent'
  return a.sortKey === b.sortKey && checksAbsence(a) && checksAbsence(b)
}

/**
 * Reports whether the operations can join the group. Two writes to one entry are never merged,
 * because the condition of the second write must see the result of the first.
 */
function canJoin(group: Group, added: readonly MapOperation[]): boolean {
  return (
    group.operations.length + added.length <= OPERATIONS_MAX &&
    group.sizeBytes + sizeOf(added) <= WRITE_BYTES_MAX &&
    !added.some(({ sortKey }) => group.operations.some((other) => other.sortKey === sortKey))
  )
}

/** Returns an upper bound of the operations' size in bytes. */
function sizeOf(operations: readonly MapOperation[]): number {
  return operations.reduce((sum, operation) => {
    const keyBytes = operation.sortKey.length * CHARACTER_BYTES_MAX
    const valueBytes = operation.kind === 'put' ? operation.value.length : 0
    return sum + keyBytes + valueBytes
  }, 0)
}
