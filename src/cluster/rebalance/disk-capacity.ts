import type { DiskUsage } from './move-report.ts'
import type { PlanMember } from './planner.ts'

/**
 * Free space below which a disk counts as filling: the larger of this share and `FREE_BYTES_MIN`.
 * That is early enough to move data while the disk still accepts uploads.
 */
const FREE_SHARE_MIN = 0.02
const FREE_BYTES_MIN = 2 * 1_024 ** 3

/**
 * Cap on the required free space, as a share of a small disk. It exceeds the quarter of such a disk
 * below which uploads are rejected.
 */
const SMALL_DISK_SHARE = 0.3

/**
 * Multiple of the minimum free space that plans leave free, so that the disk does not count as
 * filling again immediately.
 */
const HEADROOM = 1.5

/** Returns how many bytes a node can hold. A disk of unknown size counts as unlimited. */
export function diskCapacity(
  usage: DiskUsage | undefined,
): Pick<PlanMember, 'capacityBytes' | 'isFilling'> {
  if (usage === undefined || usage.totalBytes === 0) {
    return { capacityBytes: Number.POSITIVE_INFINITY, isFilling: false }
  }
  const { sizes, freeBytes, totalBytes } = usage
  const wantedBytes = Math.max(FREE_BYTES_MIN, FREE_SHARE_MIN * totalBytes)
  const freeBytesMin = Math.min(wantedBytes, SMALL_DISK_SHARE * totalBytes)
  const storedBytes = sizes.reduce((sum, size) => sum + size, 0)
  return {
    capacityBytes: storedBytes + freeBytes - HEADROOM * freeBytesMin,
    isFilling: freeBytes < freeBytesMin,
  }
}
