import {
  type MapOperation,
  OPERATIONS_MAX,
  type Versioned,
  WRITE_BYTES_MAX,
} from '../../base/port.ts'
import type { Table } from './records.ts'

/**
 * Reads and changes that become one conditional write: it takes effect only if every entry that was
 * read is still the same. Until then the reads may be from different moments, so an entry that
 * another one names can be missing.
 */
export class Transaction {
  readonly #read: (sortKey: string) => Promise<Versioned | undefined>
  readonly #seen: Map<string, Versioned | undefined>
  /** Undefined deletes. */
  #changes: Map<string, Uint8Array | undefined>
  readonly #changesBefore: ReadonlyMap<string, Uint8Array | undefined>

  /** Continues `before`, which stays as it is. */
  constructor(read: (sortKey: string) => Promise<Versioned | undefined>, before?: Transaction) {
    this.#read = read
    this.#changesBefore = before === undefined ? new Map() : before.#changes
    this.#seen = new Map(before === undefined ? [] : before.#seen)
    this.#changes = new Map(this.#changesBefore)
  }

  /** Sees the transaction's own changes. */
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

  /** Undoes its own changes. What it has read stays a condition, since a refusal rests on it. */
  rollBack(): void {
    this.#changes = new Map(this.#changesBefore)
  }

  /** Whether the map takes it as one write. */
  get fits(): boolean {
    let count = this.#seen.size
    let sizeBytes = 0
    for (const [sortKey, value] of this.#changes) {
      if (!this.#seen.has(sortKey)) count++
      sizeBytes += value?.length ?? 0
    }
    // The other half is far more than the keys can take.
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
