import type { DiskUsage } from './move-report.ts'
import type { PlanMember } from './planner.ts'

/**
 * A disk is filling when less than this share of it is free, or less than `FREE_BYTES_MIN`: early
 * enough to move data while it still takes uploads.
 */
const FREE_SHARE_MIN = 0.02
const FREE_BYTES_MIN = 2 * 1_024 ** 3

/** The same for a disk of a few gigabytes, whose own reserve is up to a quarter of it. */
const SMALL_DISK_SHARE = 0.3

/** Plans leave this multiple of the minimum free, so that the disk is not filling again at once. */
const HEADROOM = 1.5

/** How much a node can hold. A disk of unknown size has room. */
export function diskCapacity(
  usage: DiskUsage | undefined,
): Pick<PlanMember, 'capacityBytes' | 'isFilling'> {
  if (usage === undefined || usage.totalBytes === 0) {
    return { capacityBytes: Number.POSITIVE_INFINITY, isFilling: false }
  }
  const { sizes, freeBytes, totalBytes } = usage
  const wantedBytes = Math.max(FREE_BYTES_MIN, FREE_SHARE_MIN * totalBytes)
  const freeBytesMin = Math.min(wantedBytes, SMALL_DISK_SHARE * totalBytes)
  const heldBytes = sizes.reduce((sum, size) => sum + size, 0)
  return {
    capacityBytes: heldBytes + freeBytes - HEADROOM * freeBytesMin,
    isFilling: freeBytes < freeBytesMin,
  }
}
