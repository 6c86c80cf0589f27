/** When disks are short of space, so that data which was deleted anyway should give way. */

export type DiskSpace = { readonly freeBytes: number; readonly totalBytes: number }

const MiB = 1_024 * 1_024

/** Stands for a disk that nobody has measured: nothing is deleted for it. */
const UNKNOWN: DiskSpace = {
  freeBytes: Number.MAX_SAFE_INTEGER,
  totalBytes: Number.MAX_SAFE_INTEGER,
}

/** With less free space than this the store refuses uploads. */
export function uploadFloorBytes({ totalBytes }: DiskSpace): number {
  return Math.min(totalBytes * 0.25, 512 * MiB)
}

/**
 * How many more bytes should be free. A disk is short below 5% or 5 GiB, whichever is less, and in
 * any case well before the store refuses uploads.
 */
export function bytesToFree(space: DiskSpace): number {
  const comfortable = Math.min(space.totalBytes * 0.05, 5_120 * MiB)
  return Math.max(0, Math.max(comfortable, 1.5 * uploadFloorBytes(space)) - space.freeBytes)
}

/**
 * The disk whose shortage a majority of the members has at least. While fewer are short, the others
 * take over their partitions, and data can move to them.
 */
export function majorityDisk(disks: readonly (DiskSpace | undefined)[]): DiskSpace {
  const shortestFirst = disks
    .map((disk) => disk ?? UNKNOWN)
    .sort((a, b) => bytesToFree(b) - bytesToFree(a) || a.freeBytes - b.freeBytes)
  return shortestFirst[Math.floor(disks.length / 2)] ?? UNKNOWN
}
