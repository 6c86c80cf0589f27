import { statfsSync } from 'node:fs'

/**
 * ext4, XFS and btrfs, from linux/magic.h. The kernel counts the blocks that a process reads from
 * them. It does not for every file system, such as FUSE.
 */
const COUNTED_FILE_SYSTEMS = new Set([0xef53, 0x5846_5342, 0x9123_683e])

/** Tells a read that has waited for the disk from a read that has only waited for a busy CPU. */
export class ReadCounter {
  readonly #directory: string
  #isCounted: boolean | undefined
  #blockCount = 0

  constructor(directory: string) {
    this.#directory = directory
  }

  /** Returns false only if this process has certainly read no block since the last call. */
  mayHaveReadDisk(): boolean {
    this.#isCounted ??= isCounted(this.#directory)
    if (!this.#isCounted) return true
    const previous = this.#blockCount
    this.#blockCount = process.resourceUsage().fsRead
    return this.#blockCount > previous
  }
}

/** Returns undefined if the directory does not exist yet. */
function isCounted(directory: string): boolean | undefined {
  try {
    return COUNTED_FILE_SYSTEMS.has(statfsSync(directory).type)
  } catch {
    return undefined
  }
}
