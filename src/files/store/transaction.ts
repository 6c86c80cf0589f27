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
  readonly #read: (sortKey: string) => Promise<Versioned | undefined>
  readonly #seen: Map<string, Versioned | undefined>
  /** Pending changes by sort key. An undefined value is a deletion. */
  #changes: Map<string, Uint8Array | undefined>
  readonly #changesBefore: ReadonlyMap<string, Uint8Array | undefined>

  /** Starts with the reads and changes of `before`, which is not modified. */
  constructor(read: (sortKey: string) => Promise<Versioned | undefined>, before?: Transaction) {
    this.#read = read
    this.#changesBefore = before === undefined ? new Map() : before.#changes
    this.#seen = new Map(before === undefined ? [] : before.#seen)
    this.#changes = new Map(this.#changesBefore)
  }

  /** Reads an entry, including this transaction's own pending changes. */
  async get<Value>(table: Table<Value>, key: string): Promise<Value | undefined> {
    const sortKey = table.prefix + key
    const isChanged = this.#changes.has(sortKey)
    if (!isChanged && !this.#seen.has(sortKey)) this.#seen.set(sortKey, await this.#read(sortKey))
    const bytes = isChanged ? this.#changes.get(sortKey) : this.#seen.get(sortKey)?.value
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
    let count = this.#seen.size
    let sizeBytes = 0
    for (const [sortKey, value] of this.#changes) {
      if (!this.#seen.has(sortKey)) count++
      sizeBytes += value?.length ?? 0
    }
    // Half of the size limit is reserved for keys, which is far more than they need.
    return count <= OPERATIONS_MAX && sizeBytes <= WRITE_BYTES_MAX / 2
  }

  operations(): MapOperation[] {
    const operations: MapOperation[] = []
    for (const [sortKey, seen] of this.#seen) {
      if (this.#changes.has(sortKey)) continue
      operations.push({ kind: 'check', sortKey, condition: seen?.version ?? 'absent' })
    }
    for (const [sortKey, value] of this.#changes) {
      const change: MapOperation =
        value === undefined ? { kind: 'delete', sortKey } : { kind: 'put', sortKey, value }
      const condition = this.#seen.get(sortKey)?.version ?? 'absent'
      operations.push(this.#seen.has(sortKey) ? { ...change, condition } : change)
    }
    return operations
  }
}
