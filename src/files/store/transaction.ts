import {
  type MapOperation,
  OPERATIONS_MAX,
  type Versioned,
  WRITE_BYTES_MAX,
} from '../../base/port.ts'
import type { Table } from './records.ts'

/**
 * A set of reads and changes that becomes one conditional write. The write succeeds only if every
 * entry that was read is unchanged. The reads are not a snapshot, so an entry that another entry
 * refers to may be missing.
 */
export class Transaction {
  readonly #readEntry: (sortKey: string) => Promise<Versioned | undefined>
  /** Entries that were read, by sort key. An undefined value means that the entry was absent. */
  readonly #reads: Map<string, Versioned | undefined>
  /** Pending changes by sort key. An undefined value is a deletion. */
  #changes: Map<string, Uint8Array | undefined>
  readonly #changesBefore: ReadonlyMap<string, Uint8Array | undefined>

  /** Starts with the reads and changes of `before`, which is not modified. */
  constructor(read: (sortKey: string) => Promise<Versioned | undefined>, before?: Transaction) {
    this.#readEntry = read
    this.#changesBefore = before === undefined ? new Map() : before.#changes
    this.#reads = new Map(before === undefined ? [] : before.#reads)
    this.#changes = new Map(this.#changesBefore)
  }

  /** Reads an entry, including this transaction's own pending changes. */
  async get<Value>(table: Table<Value>, key: string): Promise<Value | undefined> {
    const sortKey = table.prefix + key
    if (this.#changes.has(sortKey)) {
      const pending = this.#changes.get(sortKey)
      return pending && table.decode(pending)
    }
    if (!this.#reads.has(sortKey)) {
      const entry = await this.#readEntry(sortKey)
      this.#reads.set(sortKey, entry)
    }
    const bytes = this.#reads.get(sortKey)?.value
    return bytes && table.decode(bytes)
  }

  put<Value>(table: Table<Value>, key: string, value: Value): void {
    this.#changes.set(table.prefix + key, table.encode(value))
  }

  delete<Value>(table: Table<Value>, key: string): void {
    this.#changes.set(table.prefix + key, undefined)
  }

  /**
   * Undoes this transaction's own changes. Its reads remain conditions of the write, because the
   * error that caused the rollback depends on them.
   */
  rollBack(): void {
    this.#changes = new Map(this.#changesBefore)
  }

  /** Whether the transaction fits into one map write. */
  get fitsInOneWrite(): boolean {
    let count = this.#reads.size
    let sizeBytes = 0
    for (const [sortKey, value] of this.#changes) {
      if (!this.#reads.has(sortKey)) count++
      sizeBytes += value?.length ?? 0
    }
    // Half of the size limit is reserved for keys, which is far more than they need.
    return count <= OPERATIONS_MAX && sizeBytes <= WRITE_BYTES_MAX / 2
  }

  operations(): MapOperation[] {
    const operations: MapOperation[] = []
    for (const [sortKey, entry] of this.#reads) {
      if (this.#changes.has(sortKey)) continue
      operations.push({ kind: 'check', sortKey, condition: entry?.version ?? 'absent' })
    }
    for (const [sortKey, value] of this.#changes) {
      const change: MapOperation =
        value === undefined ? { kind: 'delete', sortKey } : { kind: 'put', sortKey, value }
      const condition = this.#reads.get(sortKey)?.version ?? 'absent'
      operations.push(this.#reads.has(sortKey) ? { ...change, condition } : change)
    }
    return operations
  }
}
