import { TRASH_DAYS } from '../../../api-types/trash-retention.ts'
import { bytesToFree, type DiskSpace, uploadFloorBytes } from '../../../base/disk-shortage.ts'
import type { JobResult } from '../../../base/jobs.ts'
import type { Hosting, Log, Reclaim, WriteAudit } from '../../../slice/index.ts'
import { addAmounts, describeAmount, NOTHING } from '../../store/entry-move.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Trash } from './trash.ts'
import { itemName, type TrashItem } from './trash-index.ts'

export type TrashExpiryParts = {
  readonly trash: Trash
  /** The build caches, which give way before the trash does. Resolves with the freed bytes. */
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
  readonly hosting: Pick<Hosting, 'freeSpace' | 'reclaim'> | undefined
  readonly audit: WriteAudit
  readonly log: Log
}

export const RETENTION_MS = TRASH_DAYS * 24 * 60 * 60_000

/** Items expire to the hour. */
const EXPIRY_INTERVAL_MS = 60 * 60_000

/** Purged bytes leave the disk within this time. */
const SWEEP_MS_MAX = 2 * 60_000

/** Finding that the trash cannot help reads all of it. Also the pause after a failed expiry. */
const RETRY_MS = 60_000

/** A purge that does not end the shortage has to free this much, or this share of a small disk. */
const USEFUL_BYTES = 64 * 1_024 * 1_024
const USEFUL_SHARE = 0.01

const BY_AGE = `after ${TRASH_DAYS} days`
const FOR_SPACE = 'because disk space is low'

/** The items that an entry of the audit log names. */
const NAMED_MAX = 10

const PURGED = 'disk space is low: purged the oldest items in the trash'
const EVICTED = 'disk space is low: evicted the oldest build cache entries'
const CANNOT_HELP =
  'disk space is low, but purging the trash would not free enough, so the trash was kept; free up other space, or see aether trash purge'

/** Purges what has been in the trash for too long, and the oldest items when disks are short. */
export class TrashExpiry {
  readonly #parts: TrashExpiryParts
  #expiredMs: number
  /** Purged, and not yet seen as free space. Purging as much again would empty the trash. */
  #unswept = { bytes: 0, untilMs: 0 }
  #lastFreeBytes = 0
  /** When the trash was last found too small for the current shortage. */
  #tooSmallMs: number | undefined
  /** By the reason for the purge, the refusal of its last attempt. */
  readonly #failures = new Map<string, JobResult>()

  constructor(parts: TrashExpiryParts) {
    this.#parts = parts
    // The first time is a minute after the start, for nodes that never run for an hour.
    this.#expiredMs = parts.clock.nowMs() - EXPIRY_INTERVAL_MS + 60_000
  }

  /** Call it every few seconds. It fails for as long as the last purge by age has failed. */
  async poll(isStopping: () => boolean): Promise<JobResult> {
    const { trash, clock, hosting } = this.#parts
    const intervalMs = this.#failures.has(BY_AGE) ? RETRY_MS : EXPIRY_INTERVAL_MS
    if (Math.abs(clock.nowMs() - this.#expiredMs) >= intervalMs) {
      this.#expiredMs = clock.nowMs()
      const isDue = ({ deletion }: TrashItem) =>
        !isStopping() && clock.reachedMs() - deletion.timeMs >= RETENTION_MS
      await this.#audited(BY_AGE, (onPurged) => trash.purgeOldest(isDue, onPurged))
    }
    this.#failures.delete(FOR_SPACE)
    // An older node knows only its own disk.
    if (hosting?.reclaim !== undefined) {
      await this.#makeRoom(await hosting.freeSpace(), hosting.reclaim, isStopping)
    }
    return this.#failures.get(FOR_SPACE) ?? this.#failures.get(BY_AGE)
  }

  async #makeRoom(measured: DiskSpace, reclaim: Reclaim, isStopping: () => boolean): Promise<void> {
    const { trash, caches, clock, log } = this.#parts
    const unsweptBytes = this.#stillUnswept(measured.freeBytes)
    const space = { freeBytes: measured.freeBytes + unsweptBytes, totalBytes: measured.totalBytes }
    const missingBytes = bytesToFree(space)
    if (missingBytes === 0) {
      this.#tooSmallMs = undefined
      return
    }
    const isResting = Math.abs(clock.nowMs() - (this.#tooSmallMs ?? 0)) < RETRY_MS
    if (isResting || !(await reclaim.isAllowed())) return
    const evictedBytes = (await caches?.freeDisk(missingBytes, reclaim.freesDisk, isStopping)) ?? 0
    if (evictedBytes > 0) {
      this.#expectSweep(evictedBytes)
      log.warn({ evictedBytes, ...measured }, EVICTED)
      return
    }
    const found = await trash.oldestToFree(missingBytes, reclaim.freesDisk, isStopping)
    if (!found.ok) this.#failures.set(FOR_SPACE, found)
    if (!found.ok || isStopping()) return
    const { items, bytes } = found.value
    if (!isUseful(bytes, space)) {
      if (this.#tooSmallMs === undefined) log.warn({ trashBytes: bytes, ...measured }, CANNOT_HELP)
      this.#tooSmallMs = clock.nowMs()
      return
    }
    const purgedBytes = await this.#audited(FOR_SPACE, (onPurged) =>
      trash.purgeItems(items, isStopping, onPurged),
    )
    if (purgedBytes === 0) return
    this.#expectSweep(Math.min(bytes, purgedBytes))
    log.warn({ purgedBytes, ...measured }, PURGED)
  }

  #expectSweep(freedBytes: number): void {
    const before = this.#unswept
    // Later purges do not extend the time: other programs may take the space as it gets free.
    const untilMs = before.bytes > 0 ? before.untilMs : this.#parts.clock.nowMs() + SWEEP_MS_MAX
    this.#unswept = { bytes: before.bytes + freedBytes, untilMs }
  }

  #stillUnswept(freeBytes: number): number {
    const sweptBytes = Math.max(0, freeBytes - this.#lastFreeBytes)
    const { bytes, untilMs } = this.#unswept
    const leftBytes = this.#parts.clock.nowMs() < untilMs ? Math.max(0, bytes - sweptBytes) : 0
    this.#unswept = { bytes: leftBytes, untilMs }
    this.#lastFreeBytes = freeBytes
    return leftBytes
  }

  /** Records what was purged, also if `purge` fails halfway. Resolves with the bytes. */
  async #audited(
    why: string,
    purge: (onPurged: (item: TrashItem) => void) => Promise<JobResult>,
  ): Promise<number> {
    let amount = NOTHING
    let count = 0
    const names: string[] = []
    const purged = await purge((item) => {
      amount = addAmounts(amount, item)
      if (++count <= NAMED_MAX) names.push(itemName(item))
    })
    if (purged?.ok === false) this.#failures.set(why, purged)
    else this.#failures.delete(why)
    if (count === 0) return 0
    const more = count > NAMED_MAX ? ` and ${count - NAMED_MAX} more` : ''
    const detail = `${describeAmount(amount)}, ${why}: ${names.join(', ')}${more}`
    await this.#parts.audit('trash', { detail })
    return amount.bytes
  }
}

/** Whether freeing so many bytes ends the shortage, or at least lets uploads go on for a while. */
function isUseful(bytes: number, space: DiskSpace): boolean {
  if (bytes >= bytesToFree(space)) return true
  const usefulBytes = Math.min(USEFUL_BYTES, space.totalBytes * USEFUL_SHARE)
  return bytes >= usefulBytes && space.freeBytes + bytes > uploadFloorBytes(space)
}
