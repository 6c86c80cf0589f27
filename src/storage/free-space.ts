import type { Disk, FreeSpace } from './file-system.ts'

/**
 * Size of the reserve: space that is kept free because LevelDB cannot recover from a full disk
 * while it runs. It needs room to flush its tables, and to write a compaction's output before it
 * deletes the input.
 */
const RESERVE_BYTES_MAX = 256 * 1_024 * 1_024

/** Share of a small file system that is used as the reserve instead. */
const RESERVE_SHARE = 1 / 8

/**
 * Free space that each kind of write must leave, in multiples of the reserve. The gap between
 * `records` and `notes` is enough to delete about 50,000 files, or thousands on a small disk.
 */
const KEPT_RESERVES = { chunks: 2, records: 1, notes: 0.75, moves: 0.5 }

/**
 * Free space, in multiples of the reserve, below which a disk counts as full. Other nodes then take
 * over before record writes are rejected.
 */
const FULL_RESERVES = 1.5

/**
 * Free space, in multiples of the reserve, at which a full disk counts as usable again. It then
 * accepts chunks too. The gap to `FULL_RESERVES` prevents flapping.
 */
const USABLE_RESERVES = 2

/** Reports whether a disk is so full that its node should leave its partitions to other nodes. */
export function isFull(space: FreeSpace, wasFull: boolean): boolean {
  const reserves = wasFull ? USABLE_RESERVES : FULL_RESERVES
  return space.freeBytes < reserves * reserveBytes(space)
}

/**
 * Checks before each write whether the disk has room for it. All writers to a data directory share
 * one guard. Bytes that were admitted but not yet written still count as free. All concurrent
 * uploads together have at most 128 MiB of such bytes, which is half of `RESERVE_BYTES_MAX`.
 */
export class SpaceGuard {
  readonly #disk: Disk
  readonly #directory: string
  #noSpaceListener: () => void = () => {}

  constructor(disk: Disk, directory: string) {
    this.#disk = disk
    this.#directory = directory
  }

  /**
   * Sets the listener that is called whenever `admit` rejects a write, so that it can free space.
   */
  onNoSpace(listener: () => void): void {
    this.#noSpaceListener = listener
  }

  /**
   * Reports whether `sizeBytes` more may be written. The limit depends on `kind`:
   * - `records` (large values, compactions and the consensus log) must leave the reserve free.
   * - `chunks` must leave twice the reserve, so that metadata can still be changed on a disk full
   *   of artifacts.
   * - `notes` (engine writes without a large value, such as deletes) and `moves` (values copied out
   *   of a file that is then removed) may use part of the reserve, so that space can be freed.
   *
   * Each call queries the file system, since other programs fill the disk too. That takes about two
   * microseconds.
   */
  async admit(sizeBytes: number, kind: keyof typeof KEPT_RESERVES): Promise<boolean> {
    const space = await this.#disk.freeSpace(this.#directory)
    const keptBytes = KEPT_RESERVES[kind] * reserveBytes(space)
    if (space.freeBytes - sizeBytes >= keptBytes) return true
    this.#noSpaceListener()
    return false
  }
}

function reserveBytes({ totalBytes }: FreeSpace): number {
  return Math.min(RESERVE_BYTES_MAX, totalBytes * RESERVE_SHARE)
}
