import {
  type MapOperation,
  type MapSpace,
  OPERATIONS_MAX,
  WRITE_BYTES_MAX,
} from '../../base/port.ts'
import type { ArtifactStore } from './store.ts'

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
    const open = this.#open.get(partitionKey)
    const added = operations.filter(
      (operation) => !open?.operations.some((queued) => isSameCheck(queued, operation)),
    )
    const group = open && canJoin(open, added) ? open : this.#begin(space, partitionKey)
    group.operations.push(...(group === open ? added : operations))
    group.writes += 1
    group.sizeBytes += sizeOf(operations)
    const written = await group.written
    const isSharedConflict = !written.ok && written.error.kind === 'conflict' && group.writes > 1
    return isSharedConflict ? this.#store.write(space, partitionKey, operations) : written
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
function isSameCheck(a: MapOperation, b: MapOperation): boolean {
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

/** Returns an upper bound of the size in bytes. A key character takes at most three bytes. */
function sizeOf(operations: readonly MapOperation[]): number {
  return operations.reduce(
    (sum, each) => sum + 3 * each.sortKey.length + (each.kind === 'put' ? each.value.length : 0),
    0,
  )
}
