import type { NoSpace } from '../base/port.ts'
import type { Result } from '../base/result.ts'

/** Size limit of a commit group. Above it, the sync does not dominate the write time. */
export const GROUP_BYTES_MAX = 1_024 * 1_024

/** Operation limit of a commit group, so that one group does not block the event loop. */
export const GROUP_OPERATIONS_MAX = 512

type CommitResult = Result<void, NoSpace>

/** Writes a whole group durably, or writes nothing and returns `no-space`. */
export type WriteGroup<Operation> = (
  operations: readonly Operation[],
  sizeBytes: number,
) => Promise<CommitResult>

export type SizedOperation = { readonly key: Uint8Array; readonly value?: Uint8Array }

type Commit<Operation> = {
  readonly operations: readonly Operation[]
  readonly sizeBytes: number
  readonly resolve: (result: CommitResult) => void
  readonly reject: (error: unknown) => void
}

/**
 * Implements group commit: while one group is being written, later commits form the next group, in
 * order of arrival.
 */
export class CommitQueue<Operation extends SizedOperation> {
  readonly #writeGroup: WriteGroup<Operation>
  #waiting: Commit<Operation>[] = []
  #running: Promise<void> | undefined

  constructor(writeGroup: WriteGroup<Operation>) {
    this.#writeGroup = writeGroup
  }

  commit(operations: readonly Operation[]): Promise<CommitResult> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ operations, sizeBytes: sizeOf(operations), resolve, reject })
      this.#running ??= this.#run()
    })
  }

  /** Resolves when all commits so far have settled. */
  async drained(): Promise<void> {
    await this.#running
  }

  async #run(): Promise<void> {
    while (this.#waiting.length > 0) {
      // Yield to the microtask queue, so that commits made in the same turn share the first group.
      await Promise.resolve()
      const group = takeGroup(this.#waiting)
      const operations = group.flatMap((commit) => commit.operations)
      const sizeBytes = group.reduce((sum, commit) => sum + commit.sizeBytes, 0)
      try {
        const result = await this.#writeGroup(operations, sizeBytes)
        for (const commit of group) commit.resolve(result)
      } catch (error) {
        for (const commit of group) commit.reject(error)
      }
    }
    this.#running = undefined
  }
}

/**
 * Removes and returns the oldest waiting commits: as many as fit in one group, and at least one. A
 * commit is never split.
 */
export function takeGroup<T extends Groupable>(waiting: T[]): T[] {
  let count = 0
  let sizeBytes = 0
  let operationCount = 0
  for (const commit of waiting) {
    sizeBytes += commit.sizeBytes
    operationCount += commit.operations.length
    const exceedsLimit = sizeBytes > GROUP_BYTES_MAX || operationCount > GROUP_OPERATIONS_MAX
    if (exceedsLimit && count > 0) break
    count++
  }
  return waiting.splice(0, count)
}

type Groupable = { readonly operations: readonly unknown[]; readonly sizeBytes: number }

function sizeOf(operations: readonly SizedOperation[]): number {
  let sum = 0
  for (const { key, value } of operations) sum += key.length + (value?.length ?? 0)
  return sum
}
