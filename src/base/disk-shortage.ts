/** Decides when disks are so short of space that already deleted data should be purged. */

export type DiskSpace = { readonly freeBytes: number; readonly totalBytes: number }

const MiB = 1_024 * 1_024

/** Placeholder for a disk that has not been measured. It never causes a purge. */
const UNMEASURED_DISK: DiskSpace = {
  freeBytes: Number.MAX_SAFE_INTEGER,
  totalBytes: Number.MAX_SAFE_INTEGER,
}

/**
 * Returns the free space below which the store rejects uploads: 512 MiB, or a quarter of a small
 * disk.
 */
export function uploadFloorBytes({ totalBytes }: DiskSpace): number {
  return Math.min(totalBytes * 0.25, 512 * MiB)
}

/**
 * Returns how many more bytes should be free. The target is 5% of the disk or 5 GiB, whichever is
 * less, but at least 1.5 times the level at which uploads are rejected.
 */
export function bytesToFree(space: DiskSpace): number {
  const preferredBytes = Math.min(space.totalBytes * 0.05, 5_120 * MiB)
  return Math.max(0, Math.max(preferredBytes, 1.5 * uploadFloorBytes(space)) - space.freeBytes)
}

/**
 * Returns the median disk: a majority of the members is at least this short of space. A shortage on
 * a minority is ignored, because the other members can take over those members' partitions and
 * data.
 */
export function majorityDisk(disks: readonly (DiskSpace | undefined)[]): DiskSpace {
  const fullestFirst = disks
    .map((disk) => disk ?? UNMEASURED_DISK)
    .sort((a, b) => bytesToFree(b) - bytesToFree(a) || a.freeBytes - b.freeBytes)
  return fullestFirst[Math.floor(disks.length / 2)] ?? UNMEASURED_DISK
}
