import type { RequestId } from '../../../base/ids.ts'
import type { ControlOperation, ControlStore } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { COUNT_GAP_PREFIX } from '../../../base/stored-names.ts'
import { type Refusal, storeRefusal } from '../../model/refusal.ts'

type CountGapsParts = {
  readonly control: ControlStore
  readonly newRequestId: () => RequestId
  readonly nowMs: () => number
}

/**
 * Time for which writes may fail without a marker. Shorter failures are normal during a failover or
 * restart, and put few counts at risk.
 */
const GRACE_MS = 60_000

/**
 * Refresh interval of a marker. Cleanup rules count in days, and control state should change
 * rarely.
 */
const REFRESH_MS = 60 * 60_000

/**
 * Stores a marker when download counts are missing, so that no node's cleanup treats a used version
 * as unused. The marker is in the control state, which is stored separately from the counts. It
 * remains if counts were dropped, or if the process exits before it has written them.
 */
export class CountGaps {
  readonly #parts: CountGapsParts
  #failingSinceMs: number | undefined
  #marker: { readonly key: string; readonly timeMs: number } | undefined

  constructor(parts: CountGapsParts) {
    this.#parts = parts
  }

  /** Returns the time of the latest marker of any node, or undefined if there is none. */
  async lastMs(): Promise<Result<number | undefined, Refusal>> {
    const listed = await this.#parts.control.list(COUNT_GAP_PREFIX)
    if (!listed.ok) return err(storeRefusal(listed.error))
    const times = listed.value.map(({ value }) => Number(value))
    return ok(times.length === 0 ? undefined : Math.max(...times))
  }

  /**
   * Updates this process's marker. Call it after each flush, never concurrently. `droppedMs` is
   * when a count was last dropped because the buffer was full.
   */
  async report(isWritten: boolean, droppedMs: number | undefined): Promise<void> {
    const nowMs = this.#parts.nowMs()
    if (isWritten) this.#failingSinceMs = undefined
    else this.#failingSinceMs ??= nowMs
    const failingMs = this.#failingSinceMs === undefined ? 0 : nowMs - this.#failingSinceMs
    const timeMs = failingMs >= GRACE_MS ? nowMs : droppedMs
    const marker = this.#marker
    if (timeMs === undefined) {
      if (marker === undefined) return
      const isDeleted = await this.#write({ kind: 'delete', key: marker.key })
      if (isDeleted) this.#marker = undefined
    } else if (marker === undefined || Math.abs(timeMs - marker.timeMs) >= REFRESH_MS) {
      const key = marker?.key ?? COUNT_GAP_PREFIX + this.#parts.newRequestId()
      const isStored = await this.#write({ kind: 'put', key, value: String(timeMs) })
      // After a failed write, the time 0 makes the next call write again.
      this.#marker = { key, timeMs: isStored ? timeMs : 0 }
    }
  }

  async #write(operation: ControlOperation): Promise<boolean> {
    const { control, newRequestId } = this.#parts
    return (await control.write([operation], { requestId: newRequestId() })).ok
  }
}
