import type { Disk, FreeSpace } from './file-system.ts'

/**
 * Space that is never given to data, because LevelDB cannot recover from a full disk while it runs:
 * it needs room to flush its tables and to write a compaction's output before it deletes the input.
 */
const RESERVE_BYTES_MAX = 256 * 1_024 * 1_024

/** On a small file system the reserve is this share of it instead. */
const RESERVE_SHARE = 1 / 8

/**
 * How many reserves each kind leaves free. A quarter of a reserve is enough to delete some 50,000
 * files, on a small disk thousands.
 */
const KEPT_RESERVES = { chunks: 2, records: 1, notes: 0.75, moves: 0.5 }

/**
 * With less than this many reserves free, a disk counts as full: other nodes take over before
 * records are refused.
 */
const FULL_RESERVES = 1.5

/**
 * A full disk has room again with this many reserves free: then it takes chunks too. The gap
 * between the two prevents flapping.
 */
const ROOM_RESERVES = 2

/** Whether a node with such a disk should leave its partitions to others. */
export function isFull(space: FreeSpace, wasFull: boolean): boolean {
  const reserves = wasFull ? ROOM_RESERVES : FULL_RESERVES
  return space.freeBytes < reserves * reserveBytes(space)
}

/**
 * Decides before a write whether there is room for it. One per data directory, shared by all who
 * write to it. What was admitted and is not yet written counts as free: 512 KiB for each of
 * `UPLOADS_OPEN_MAX` uploads, 128 MiB at most, which the reserve covers.
 */
export class SpaceGuard {
  readonly #disk: Disk
  readonly #directory: string
  #refused: () => void = () => {}

  constructor(disk: Disk, directory: string) {
    this.#disk = disk
    this.#directory = directory
  }

  /** Calls `listener` whenever there was no room, so that it can free some. */
  whenRefused(listener: () => void): void {
    this.#refused = listener
  }

  /**
   * Whether `sizeBytes` more may be written. `records` may use all but the reserve; `chunks` leave
   * a second reserve for the records, so that on a disk full of artifacts their metadata can still
   * be changed. `notes` (small records, as a delete writes them) and `moves` of values out of a
   * file that can then be removed may use some of the reserve, because they free space. The file
   * system is asked each time, which takes some two microseconds, since other programs fill the
   * disk too.
   */
  async admit(sizeBytes: number, kind: keyof typeof KEPT_RESERVES): Promise<boolean> {
    const space = await this.#disk.freeSpace(this.#directory)
    const keptBytes = KEPT_RESERVES[kind] * reserveBytes(space)
    if (space.freeBytes - sizeBytes >= keptBytes) return true
    this.#refused()
    return false
  }
}

function reserveBytes({ totalBytes }: FreeSpace): number {
  return Math.min(RESERVE_BYTES_MAX, totalBytes * RESERVE_SHARE)
}
