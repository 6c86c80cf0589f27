import { AetherError } from '../../base/fault.ts'
import type { NoSpace } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import {
  type Disk,
  ENTRY_OVERHEAD_BYTES,
  FRAME_PAYLOAD_BYTES_MAX,
  type LogEntry,
} from '../../storage/index.ts'
import { ConsensusLog, type ConsensusLogOptions } from '../../storage/log.disk.ts'
import { decodeRecord, encodeRecord, type LogRecord, type SlotNumber } from '../rabia/index.ts'

/**
 * Stores the protocol's records in a `ConsensusLog`. The records of one token are split across
 * several frames if necessary.
 */
export class RecordLog {
  readonly #log: ConsensusLog
  /** By token, the parts that failed because the disk was full. A retry writes only these parts. */
  readonly #unwrittenParts = new Map<number, Part[]>()
  readonly #appendsInProgress = new Map<number, Promise<Result<void, NoSpace>>>()
  #lastPartToken = 0

  /**
   * Opens the log and passes each record to `onRecord`, in order. The records are durable when it
   * resolves. Rejects like `ConsensusLog.open`, and also with `data-format-newer`.
   */
  static async open(
    disk: Disk,
    options: ConsensusLogOptions,
    onRecord: (record: LogRecord) => void,
  ): Promise<RecordLog> {
    const log = await ConsensusLog.open(disk, options, ({ bytes }) => onRecord(decodeRecord(bytes)))
    return new RecordLog(log)
  }

  /** Use `RecordLog.open` instead. */
  private constructor(log: ConsensusLog) {
    this.#log = log
  }

  /** The log's 16-byte id. */
  get identity(): Uint8Array {
    return this.#log.identity
  }

  /**
   * Appends records, and resolves with ok once they are durable. Appends resolve in call order.
   * After `no-space`, later tokens fail until this token is appended again with the same records.
   * Repeating an append that is still in progress has no effect. Rejects with `disk-failed`.
   */
  append(token: number, records: readonly LogRecord[]): Promise<Result<void, NoSpace>> {
    const inProgress = this.#appendsInProgress.get(token)
    if (inProgress !== undefined) return inProgress
    const appending = this.#append(token, records).finally(() =>
      this.#appendsInProgress.delete(token),
    )
    this.#appendsInProgress.set(token, appending)
    return appending
  }

  /** Allows the records of slots below `slot` to be discarded. */
  dropBelow(slot: SlotNumber): void {
    this.#log.dropBelow(slot)
  }

  /** Prepares to remove the records up to `slot` from disk; see `ConsensusLog.release`. */
  release(slot: SlotNumber): SlotNumber | undefined {
    return this.#log.release(slot)
  }

  /** Waits for writes in progress, and closes the log. No method may be called afterwards. */
  close(): Promise<void> {
    return this.#log.close()
  }

  async #append(token: number, records: readonly LogRecord[]): Promise<Result<void, NoSpace>> {
    const parts = this.#unwrittenParts.get(token) ?? this.#splitIntoParts(records)
    const outcomes = await Promise.all(
      parts.map((part) => this.#log.append(part.token, part.entries)),
    )
    const failedParts = parts.filter((_, i) => outcomes[i]?.ok === false)
    if (failedParts.length > 0) {
      this.#unwrittenParts.set(token, failedParts)
      return err({ kind: 'no-space' })
    }
    this.#unwrittenParts.delete(token)
    return ok(undefined)
  }

  #splitIntoParts(records: readonly LogRecord[]): Part[] {
    const parts: Part[] = []
    let lastPartBytes = 0
    for (const record of records) {
      const entry = { slot: record.slot, bytes: encodeRecord(record) }
      const entryBytes = entry.bytes.length + ENTRY_OVERHEAD_BYTES
      const last = parts.at(-1)
      lastPartBytes += entryBytes
      if (last === undefined || lastPartBytes > FRAME_PAYLOAD_BYTES_MAX) {
        parts.push({ token: ++this.#lastPartToken, entries: [entry] })
        lastPartBytes = entryBytes
      } else {
        last.entries.push(entry)
      }
    }
    return parts
  }
}

/** The entries of one frame, with their token in the underlying `ConsensusLog`. */
type Part = { readonly token: number; readonly entries: LogEntry[] }

/** Returns the error for a log that is missing or belongs to another data directory. */
export function logMissingError(detail: string): AetherError {
  return new AetherError(
    'data-damaged',
    `the consensus log does not belong to this data directory: ${detail}`,
    'restore the data directory from a backup or, in a multi-node cluster, move the directory aside and add the node again',
  )
}
