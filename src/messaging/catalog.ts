import type { MapOperation } from 'aether/slice'
import { decodeJson, encodeJson } from '../base/json.ts'
import { Mutex } from '../base/mutex.ts'
import { ok } from '../base/result.ts'
import type { BrokerResult } from './broker.ts'
import { deletion, FencedKey, HEAD, OPERATIONS_MAX } from './log/fenced-key.ts'
import type { Stores, Term } from './log/stores.ts'

/** Size at which a write is split. One more 256 KiB value still fits into the map's write limit. */
const WRITE_BYTES = 3 * 1_024 ** 2

/** A change to one record. An undefined value deletes the key. */
export type Change = readonly [key: string, value: unknown]

/** The JSON records of one blueprint: its topics, committed offsets and subscriptions. */
export class Catalog {
  readonly #key: FencedKey
  readonly #writes = new Mutex()
  #nextWrite: { changes: Map<string, unknown>; written: Promise<BrokerResult<void>> } | undefined

  constructor(stores: Stores, term: Term, blueprint: string) {
    this.#key = new FencedKey(stores, term, `catalog/${blueprint}`)
  }

  /** Fences off the previous owner and loads the records. Returns a lookup by key prefix. */
  async claim(): Promise<BrokerResult<<T>(prefix: string) => T[]>> {
    const claimed = await this.#key.claim({})
    if (!claimed.ok) return claimed
    const entries = await this.#key.scan('')
    if (!entries.ok) return entries
    return ok(<T>(prefix: string) =>
      entries.value
        .filter(({ sortKey }) => sortKey !== HEAD && sortKey.startsWith(prefix))
        .map(({ value }) => decodeJson<T>(value)),
    )
  }

  confirm(): Promise<BrokerResult<void>> {
    return this.#key.confirm()
  }

  /**
   * Writes changes in call order. Concurrent calls share map writes. A failure may leave only the
   * first changes written.
   */
  write(changes: readonly Change[]): Promise<BrokerResult<void>> {
    this.#nextWrite ??= { changes: new Map(), written: this.#writes.run(() => this.#flush()) }
    for (const [key, value] of changes) this.#nextWrite.changes.set(key, value)
    return this.#nextWrite.written
  }

  async #flush(): Promise<BrokerResult<void>> {
    const changes = this.#nextWrite?.changes ?? []
    this.#nextWrite = undefined
    let operations: MapOperation[] = []
    let sizeBytes = 0
    for (const [sortKey, record] of changes) {
      if (operations.length === OPERATIONS_MAX || sizeBytes > WRITE_BYTES) {
        const written = await this.#key.write(operations)
        if (!written.ok) return written
        operations = []
        sizeBytes = 0
      }
      const value = record === undefined ? undefined : encodeJson(record)
      operations.push(value === undefined ? deletion(sortKey) : { kind: 'put', sortKey, value })
      sizeBytes += value?.length ?? 0
    }
    return operations.length === 0 ? ok(undefined) : this.#key.write(operations)
  }
}
