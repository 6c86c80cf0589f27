/**
 * Decides whether a member's disk is too slow for the member to be a primary. Sans-IO.
 *
 * 1. A disk is marked as slow when its syncs have been slow for `SLOW_DURATION_MS`, while the syncs
 *    of a quorum of other voters have been fast. If all disks are slow, none is marked.
 * 2. The mark stays until the disk's own syncs are fast again, regardless of the other disks.
 */
import { SLOW_SYNC_MS } from '../../base/slow-sync.ts'
import { quorum } from '../rabia/index.ts'
import { type DiskWaits, FASTER_BY } from './withdrawal.ts'

export class SlowDisk {
  /** Time for which the disk has been slower than the other voters' disks. */
  #slowerMs = 0

  get isSlow(): boolean {
    return this.#slowerMs >= SLOW_DURATION_MS
  }

  tick(elapsedMs: number, { ownMs, othersMs, voters }: DiskWaits): void {
    if (ownMs < SLOW_SYNC_MS) {
      this.#slowerMs = 0
    } else if (!this.isSlow) {
      const fast = othersMs.filter((waitMs) => waitMs < SLOW_SYNC_MS && waitMs * FASTER_BY < ownMs)
      this.#slowerMs = fast.length >= quorum(voters) ? this.#slowerMs + elapsedMs : 0
    }
  }
}

/**
 * Time for which a disk must be slow before it is marked. `DiskProgress` still reports a sync for
 * five seconds after it completes (its `RECENT_MS`), so a single sync of up to two seconds does not
 * mark a disk. Disks that slow down at the same moment have all been reported within this time.
 */
const SLOW_DURATION_MS = 7_000
