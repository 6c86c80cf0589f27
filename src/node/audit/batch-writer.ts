import type { RequestId } from '../../base/ids.ts'
import type { Job, JobResult, Jobs } from '../../base/jobs.ts'
import { Mutex } from '../../base/mutex.ts'
import {
  KEY_BYTES_MAX,
  type MapOperation,
  type MapSpace,
  OPERATIONS_MAX,
  VALUE_BYTES_MAX,
  WRITE_BYTES_MAX,
} from '../../base/port.ts'
import { err } from '../../base/result.ts'

/** An immutable map entry. Writing it again is harmless, so writes can be retried. */
export type NewEntry = {
  readonly space: MapSpace
  readonly partitionKey: string
  readonly sortKey: string
  readonly value: object
}

export type BatchWriterOptions = {
  readonly newRequestId: () => RequestId
  readonly jobs: Jobs
  /** Called for an entry that will not be stored. */
  readonly onDropped: (entry: NewEntry) => void
}

/** Batching delay. It lets the files of one build share a write, and thus a disk sync. */
export const BATCH_DELAY_MS = 200

const RETRY_DELAY_MS = 1_000

/** Queue limit (a few megabytes). It buffers several minutes of deploys while the map is down. */
const PENDING_MAX = 20_000

/** Writes entries to the map in batches, and retries failed writes until it is closed. */
export class BatchWriter {
  readonly #options: BatchWriterOptions
  readonly #job: Job
  readonly #writeLock = new Mutex()
  #pending: NewEntry[] = []
  /** The flush that has not started yet. Concurrent callers of `flush` share it. */
  #nextFlush: Promise<JobResult> | undefined
  #isClosed = false

  constructor(options: BatchWriterOptions) {
    this.#options = options
    this.#job = options.jobs.start({
      name: 'audit-write',
      run: () => this.flush(),
      failure: 'audit log or webhook entries could not be written; will retry',
      backOff: 'none',
    })
  }

  add(entry: NewEntry): void {
    if (this.#isClosed || this.#pending.length >= PENDING_MAX) {
      this.#options.onDropped(entry)
      return
    }
    this.#pending.push(entry)
    this.#job.wake(BATCH_DELAY_MS)
  }

  /** Resolves when all entries added so far are stored, or a write has failed. */
  flush(): Promise<JobResult> {
    this.#nextFlush ??= this.#writeLock.run(() => {
      this.#nextFlush = undefined
      return this.#writePending()
    })
    return this.#nextFlush
  }

  /** Flushes one last time, and drops the entries that could not be written. */
  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.all([this.#job.close(), this.flush()])
    for (const entry of this.#pending.splice(0)) this.#options.onDropped(entry)
  }

  async #writePending(): Promise<JobResult> {
    // The spaces use different partition key formats, so each group belongs to a single space.
    const groups = Map.groupBy(this.#pending.splice(0), (entry) => entry.partitionKey)
    const unwritten = await Promise.all(
      [...groups.values()].map((group) => this.#writeGroup(group)),
    )
    this.#pending = [...unwritten.flat(), ...this.#pending]
    if (unwritten.every((entries) => entries.length === 0)) return undefined
    this.#job.wake(RETRY_DELAY_MS)
    return err({ reason: 'audit log and webhook entries cannot be stored' })
  }

  /**
   * Writes the entries of one partition key in order. Returns the entries that were not written.
   */
  async #writeGroup(entries: readonly NewEntry[]): Promise<readonly NewEntry[]> {
    // An outbox recovery can add an entry that is still queued, and a write must not repeat a key.
    const unwritten = new Map(entries.map((entry) => [entry.sortKey, entry]))
    const { space, partitionKey } = entries[0] as NewEntry
    while (unwritten.size > 0) {
      const operations = this.#nextOperations(unwritten)
      if (operations.length === 0) break
      const requestId = this.#options.newRequestId()
      const written = await space.write(partitionKey, operations, { requestId })
      if (!written.ok) break
      for (const { sortKey } of operations) unwritten.delete(sortKey)
    }
    return [...unwritten.values()]
  }

  /** Returns as many entries as fit in one write. Drops entries that are too large to store. */
  #nextOperations(unwritten: Map<string, NewEntry>): readonly MapOperation[] {
    const operations: MapOperation[] = []
    let sizeBytes = 0
    for (const [sortKey, entry] of unwritten) {
      const value = encodeEntry(entry.value)
      if (value.length > VALUE_BYTES_MAX) {
        unwritten.delete(sortKey)
        this.#options.onDropped(entry)
        continue
      }
      sizeBytes += KEY_BYTES_MAX + value.length
      if (sizeBytes > WRITE_BYTES_MAX || operations.length === OPERATIONS_MAX) break
      operations.push({ kind: 'put', sortKey, value })
    }
    return operations
  }
}

export function encodeEntry(value: object): Uint8Array {
  return Buffer.from(JSON.stringify({ format: FORMAT, ...value }))
}

/** Decodes an entry. Returns undefined if a newer version wrote it in an unknown format. */
export function decodeEntry<T>(bytes: Uint8Array): T | undefined {
  const { format, ...value } = JSON.parse(Buffer.from(bytes).toString())
  return format === FORMAT ? (value as T) : undefined
}

const FORMAT = 1
