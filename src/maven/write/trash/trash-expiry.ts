import { bytesToFree, type DiskSpace, uploadFloorBytes } from '../../../base/disk-shortage.ts'
import type { JobResult } from '../../../base/jobs.ts'
import type { Hosting, Log, Reclaim, WriteAudit } from '../../../slice/index.ts'
import { addAmounts, describeAmount, NOTHING } from '../../store/entry-move.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Trash } from './trash.ts'
import { itemName, type TrashItem } from './trash-index.ts'

export type TrashExpiryParts = {
  readonly trash: Trash
  /**
   * The build caches, which are evicted before the trash is purged. `freeDisk` returns the freed
   * bytes.
   */
  readonly caches?:
    | {
        freeDisk(
          missingBytes: number,
          freesDisk: Reclaim['freesDisk'],
          isStopping: () => boolean,
        ): Promise<number>
      }
    | undefined
  readonly clock: Pick<ArtifactStore, 'nowMs' | 'reachedMs'>
  readonly hosting: Pick<Hosting, 'freeSpace' | 'reclaim'>
  readonly audit: WriteAudit
  readonly log: Log
}

/** Interval between purges by age. An item is normally purged within an hour after it expires. */
const EXPIRY_INTERVAL_MS = 60 * 60_000

/**
 * Time for which purged bytes count as free, while the sweep removes their chunks from the disk.
 */
const SWEEP_MS_MAX = 2 * 60_000

/**
 * Delay after a failed purge by age, or after the trash was found too small to resolve a shortage.
 * Finding that out reads the whole trash.
 */
const RETRY_MS = 60_000

/**
 * Minimum gain of a purge that cannot resolve the shortage: this many bytes, or `USEFUL_SHARE` of a
 * small disk.
 */
const USEFUL_BYTES = 64 * 1_024 * 1_024
const USEFUL_SHARE = 0.01

/** Delay before the first purge by age. It is short, since a node may never stay up for an hour. */
const FIRST_EXPIRY_MS = 60_000

/** The reasons for a purge, with their clauses for the audit log. */
const REASON_CLAUSES = { age: 'expired', space: 'because disk space is low' }

type PurgeReason = keyof typeof REASON_CLAUSES

/** Maximum number of item names in an audit log entry. */
const AUDITED_NAMES_MAX = 10

const PURGED = 'disk space is low: purged the oldest items that cleanup had moved to the trash'
const EVICTED = 'disk space is low: evicted the oldest build cache entries'
const CANNOT_HELP =
  'disk space is low, but what may be purged early would not free enough, so the trash was kept; free up other space, or see aether trash purge'

/** Purges expired trash items and, when disk space is low, what the server removed by itself. */
export class TrashExpiry {
  readonly #parts: TrashExpiryParts
  #lastExpiryMs: number
  /**
   * Bytes that were purged but do not show as free space yet. They count as free, or repeated
   * purges would empty the trash.
   */
  #unswept = { bytes: 0, untilMs: 0 }
  #lastFreeBytes = 0
  /** Time at which the trash was last found too small for the current shortage. */
  #foundTooSmallMs: number | undefined
  /** The error of the last attempt, by purge reason. */
  readonly #failures = new Map<PurgeReason, JobResult>()

  constructor(parts: TrashExpiryParts) {
    this.#parts = parts
    this.#lastExpiryMs = parts.clock.nowMs() - EXPIRY_INTERVAL_MS + FIRST_EXPIRY_MS
  }

  /**
   * Runs the purges that are due; call it every few seconds. Keeps returning the error of a failed
   * purge by age until a retry succeeds.
   */
  async poll(isStopping: () => boolean): Promise<JobResult> {
    const { trash, clock, hosting } = this.#parts
    const intervalMs = this.#failures.has('age') ? RETRY_MS : EXPIRY_INTERVAL_MS
    if (this.#elapsedMs(this.#lastExpiryMs) >= intervalMs) {
      this.#lastExpiryMs = clock.nowMs()
      await this.#purgeAndAudit('age', (onPurged) =>
        trash.purgeExpired(clock.reachedMs(), isStopping, onPurged),
      )
    }
    this.#failures.delete('space')
    await this.#makeRoom(await hosting.freeSpace(), hosting.reclaim, isStopping)
    return this.#failures.get('space') ?? this.#failures.get('age')
  }

  /**
   * Returns the absolute time since `sinceMs`, so that setting the clock far back does not suspend
   * the purges.
   */
  #elapsedMs(sinceMs: number): number {
    return Math.abs(this.#parts.clock.nowMs() - sinceMs)
  }

  async #makeRoom(measured: DiskSpace, reclaim: Reclaim, isStopping: () => boolean): Promise<void> {
    const { trash, caches, clock, log } = this.#parts
    const unsweptBytes = this.#updateUnsweptBytes(measured.freeBytes)
    const space = { freeBytes: measured.freeBytes + unsweptBytes, totalBytes: measured.totalBytes }
    const missingBytes = bytesToFree(space)
    if (missingBytes === 0) {
      this.#foundTooSmallMs = undefined
      return
    }
    const isBackingOff = this.#elapsedMs(this.#foundTooSmallMs ?? 0) < RETRY_MS
    if (isBackingOff || !(await reclaim.isAllowed())) return
    const evictedBytes = (await caches?.freeDisk(missingBytes, reclaim.freesDisk, isStopping)) ?? 0
    if (evictedBytes > 0) {
      this.#expectSweep(evictedBytes)
      log.warn({ evictedBytes, ...measured }, EVICTED)
      return
    }
    const found = await trash.oldestToFree(
      mayPurgeEarly,
      missingBytes,
      reclaim.freesDisk,
      isStopping,
    )
    if (!found.ok) {
      this.#failures.set('space', found)
      return
    }
    if (isStopping()) return
    const { items, bytes } = found.value
    if (!isUseful(bytes, space)) {
      if (this.#foundTooSmallMs === undefined) {
        log.warn({ trashBytes: bytes, ...measured }, CANNOT_HELP)
      }
      this.#foundTooSmallMs = clock.nowMs()
      return
    }
    const purgedBytes = await this.#purgeAndAudit('space', (onPurged) =>
      trash.purgeItems(items, isStopping, onPurged),
    )
    if (purgedBytes === 0) return
    this.#expectSweep(Math.min(bytes, purgedBytes))
    log.warn({ purgedBytes, ...measured }, PURGED)
  }

  #expectSweep(freedBytes: number): void {
    const before = this.#unswept
    // Later purges do not extend the deadline, since other programs may use the space as it is
    // freed.
    const untilMs = before.bytes > 0 ? before.untilMs : this.#parts.clock.nowMs() + SWEEP_MS_MAX
    this.#unswept = { bytes: before.bytes + freedBytes, untilMs }
  }

  #updateUnsweptBytes(freeBytes: number): number {
    const sweptBytes = Math.max(0, freeBytes - this.#lastFreeBytes)
    const { bytes, untilMs } = this.#unswept
    const leftBytes = this.#parts.clock.nowMs() < untilMs ? Math.max(0, bytes - sweptBytes) : 0
    this.#unswept = { bytes: leftBytes, untilMs }
    this.#lastFreeBytes = freeBytes
    return leftBytes
  }

  /**
   * Runs `purge` and audits the purged items, even if it fails halfway. Returns the purged bytes.
   */
  async #purgeAndAudit(
    reason: PurgeReason,
    purge: (onPurged: (item: TrashItem) => void) => Promise<JobResult>,
  ): Promise<number> {
    let amount = NOTHING
    let count = 0
    const names: string[] = []
    const purged = await purge((item) => {
      amount = addAmounts(amount, item)
      count++
      if (count <= AUDITED_NAMES_MAX) names.push(itemName(item))
    })
    if (purged?.ok === false) this.#failures.set(reason, purged)
    else this.#failures.delete(reason)
    if (count === 0) return 0
    const more = count > AUDITED_NAMES_MAX ? ` and ${count - AUDITED_NAMES_MAX} more` : ''
    const detail = `${describeAmount(amount)}, ${REASON_CLAUSES[reason]}: ${names.join(', ')}${more}`
    await this.#parts.audit('trash', { detail })
    return amount.bytes
  }
}

/**
 * Reports whether the server removed the item by itself. What people deleted stays even if uploads
 * then stop: an upload can be repeated, while a purge is final.
 */
function mayPurgeEarly({ deletion }: TrashItem): boolean {
  return deletion.cause !== 'delete' || deletion.isLeftover === true
}

/**
 * Reports whether freeing `bytes` resolves the shortage, or at least lets uploads continue for a
 * while.
 */
function isUseful(bytes: number, space: DiskSpace): boolean {
  if (bytes >= bytesToFree(space)) return true
  const usefulBytes = Math.min(USEFUL_BYTES, space.totalBytes * USEFUL_SHARE)
  return bytes >= usefulBytes && space.freeBytes + bytes > uploadFloorBytes(space)
}
