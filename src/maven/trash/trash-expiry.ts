import type { Log, WriteAudit } from '../../slice/index.ts'
import { describeAmount } from '../store/version-audit.ts'
import { type ItemFilter, RETENTION_MS, type Trash } from './trash.ts'

type DiskSpace = { readonly freeBytes: number; readonly totalBytes: number }

export type TrashExpiryParts = {
  readonly trash: Trash
  readonly nowMs: () => number
  /** Of this node's disk; undefined when that is unknown. */
  readonly freeSpace: () => Promise<DiskSpace | undefined>
  readonly audit: WriteAudit
  readonly log: Log
}

const MiB = 1_024 * 1_024

/** Items expire to the hour. */
const EXPIRY_INTERVAL_MS = 60 * 60_000

/** Purged bytes leave the disk within this time, unless other files share them. */
const SWEEP_MS_MAX = 2 * 60_000

/**
 * How many bytes the trash should give up. A disk is short below 5% or 5 GiB, whichever is less,
 * and in any case before the store refuses uploads, which it does at 512 MiB or a quarter.
 */
export function bytesToFree({ freeBytes, totalBytes }: DiskSpace): number {
  const comfortable = Math.min(totalBytes * 0.05, 5_120 * MiB)
  const needed = Math.min(totalBytes * 0.375, 768 * MiB)
  return Math.max(0, Math.max(comfortable, needed) - freeBytes)
}

/** Purges what has been in the trash for too long, and the oldest items when the disk is short. */
export class TrashExpiry {
  readonly #parts: TrashExpiryParts
  #expiredMs: number
  /** Purged, and not yet seen as free space. Purging as much again would empty the trash. */
  #unswept = { bytes: 0, untilMs: 0 }
  #lastFreeBytes = 0

  constructor(parts: TrashExpiryParts) {
    this.#parts = parts
    // The first time is a minute after the start, for nodes that never run for an hour.
    this.#expiredMs = parts.nowMs() - EXPIRY_INTERVAL_MS + 60_000
  }

  /** Call it every few seconds. What fails is tried again when it is next due. */
  async poll(isStopping: () => boolean): Promise<void> {
    const nowMs = this.#parts.nowMs()
    if (Math.abs(nowMs - this.#expiredMs) >= EXPIRY_INTERVAL_MS) {
      this.#expiredMs = nowMs
      const isExpired: ItemFilter = ({ deletion }) => nowMs - deletion.timeMs >= RETENTION_MS
      await this.#purge('after 14 days', (item) => !isStopping() && isExpired(item))
    }
    const space = await this.#parts.freeSpace()
    if (space !== undefined) await this.#makeRoom(space, isStopping)
  }

  async #makeRoom(space: DiskSpace, isStopping: () => boolean): Promise<void> {
    const { nowMs, log } = this.#parts
    const sweptBytes = Math.max(0, space.freeBytes - this.#lastFreeBytes)
    const { bytes, untilMs } = this.#unswept
    const unsweptBytes = nowMs() < untilMs ? Math.max(0, bytes - sweptBytes) : 0
    this.#unswept = { bytes: unsweptBytes, untilMs }
    this.#lastFreeBytes = space.freeBytes
    let missingBytes = bytesToFree(space) - unsweptBytes
    if (missingBytes <= 0) return
    const purgedBytes = await this.#purge('since a disk is short of space', (item) => {
      const isDue = missingBytes > 0 && !isStopping()
      missingBytes -= item.bytes
      return isDue
    })
    if (purgedBytes === 0) return
    // Later purges do not extend the time, or shared bytes would be waited for without end.
    const until = unsweptBytes > 0 ? untilMs : nowMs() + SWEEP_MS_MAX
    this.#unswept = { bytes: unsweptBytes + purgedBytes, untilMs: until }
    log.warn({ purgedBytes, ...space }, 'the disk is short of space: purged the oldest trash')
  }

  /** Resolves with the bytes that were purged. */
  async #purge(why: string, isDue: ItemFilter): Promise<number> {
    const purged = await this.#parts.trash.purgeOldest(isDue)
    if (!purged.ok || purged.value.items === 0) return 0
    await this.#parts.audit('trash', { detail: `${describeAmount(purged.value)}, ${why}` })
    return purged.value.bytes
  }
}
