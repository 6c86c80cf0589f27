import type { Effect } from './effect.ts'
import type { LogRecord } from './record.ts'

/**
 * Buffers log records, in order, until they are durable. Decisions need no sync of their own, and
 * are written with the next ballot or on the next tick.
 */
export class Journal {
  #unwritten: LogRecord[] = []
  #unconfirmed: Persist[] = []
  #token = 0
  /** `refused` after the full disk has rejected a write, and `retried` once it is sent again. */
  #diskFullState: 'no' | 'refused' | 'retried' = 'no'

  /**
   * Whether the disk has rejected records for lack of space, and their retry has not succeeded yet.
   */
  get isFull(): boolean {
    return this.#diskFullState !== 'no'
  }

  /** Number of records that are not yet known to be durable. */
  get backlog(): number {
    let records = this.#unwritten.length
    for (const persist of this.#unconfirmed) records += persist.records.length
    return records
  }

  /** Buffers `record` for the next write. */
  add(record: LogRecord): void {
    this.#unwritten.push(record)
  }

  /** Returns the effect that writes all buffered records. */
  write(): Persist {
    const persist: Persist = { kind: 'persist', token: ++this.#token, records: this.#unwritten }
    this.#unwritten = []
    this.#unconfirmed.push(persist)
    return persist
  }

  /**
   * Returns the writes for a tick: a retry of the records that the full disk rejected, or else the
   * buffered records.
   */
  flush(): readonly Persist[] {
    if (this.#diskFullState === 'refused') {
      this.#diskFullState = 'retried'
      return [...this.#unconfirmed]
    }
    return this.#unwritten.length > 0 ? [this.write()] : []
  }

  /** Marks all writes up to `token` as durable. */
  confirm(token: number): void {
    this.#unconfirmed = this.#unconfirmed.filter((persist) => persist.token > token)
    if (this.#diskFullState === 'retried') this.#diskFullState = 'no'
  }

  /** Records that the disk had no space for `token`. The log also rejects all later writes. */
  writeFailed(token: number): void {
    if (this.#unconfirmed.some((persist) => persist.token >= token)) this.#diskFullState = 'refused'
  }
}

type Persist = Extract<Effect, { kind: 'persist' }>
