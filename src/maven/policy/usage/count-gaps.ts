import type { RequestId } from '../../../base/ids.ts'
import type { ControlOperation, ControlStore } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { type Refusal, storeRefusal } from '../../model/refusal.ts'

type CountGapsParts = {
  readonly control: ControlStore
  readonly newRequestId: () => RequestId
  readonly nowMs: () => number
}

/** Each process with unwritten counts has a key, whose value is when it last had them. */
const PREFIX = 'downloads/unwritten/'

/** Shorter failures are elections and restarts, and a crash loses about as many counts. */
const GRACE_MS = 60_000

/** Rules count in days, and control state should change seldom. */
const REFRESH_MS = 60 * 60_000

/**
 * Tells all nodes of download counts that one could not write. The note is in the control state,
 * which is apart from the counts. It stays if the process ends before it has written them.
 */
export class CountGaps {
  readonly #parts: CountGapsParts
  #failingSinceMs: number | undefined
  #note: { readonly key: string; readonly timeMs: number } | undefined

  constructor(parts: CountGapsParts) {
    this.#parts = parts
  }

  /** The last time at which any node had counts that are not written. */
  async lastMs(): Promise<Result<number | undefined, Refusal>> {
    const listed = await this.#parts.control.list(PREFIX)
    if (!listed.ok) return err(storeRefusal(listed.error))
    const times = listed.value.map(({ value }) => Number(value))
    return ok(times.length === 0 ? undefined : Math.max(...times))
  }

  /** Call it after each flush, one at a time. `droppedMs`: when a count last found no room. */
  async report(isWritten: boolean, droppedMs: number | undefined): Promise<void> {
    const nowMs = this.#parts.nowMs()
    this.#failingSinceMs = isWritten ? undefined : (this.#failingSinceMs ?? nowMs)
    const isFailing = nowMs - (this.#failingSinceMs ?? nowMs) >= GRACE_MS
    const timeMs = isFailing ? nowMs : droppedMs
    const note = this.#note
    if (timeMs === undefined) {
      if (note && (await this.#write({ kind: 'delete', key: note.key }))) this.#note = undefined
    } else if (note === undefined || Math.abs(timeMs - note.timeMs) >= REFRESH_MS) {
      const key = note?.key ?? PREFIX + this.#parts.newRequestId()
      const isNoted = await this.#write({ kind: 'put', key, value: String(timeMs) })
      this.#note = { key, timeMs: isNoted ? timeMs : 0 }
    }
  }

  async #write(operation: ControlOperation): Promise<boolean> {
    const { control, newRequestId } = this.#parts
    return (await control.write([operation], { requestId: newRequestId() })).ok
  }
}
