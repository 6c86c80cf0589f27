import { createHash } from 'node:crypto'
import { type Digest, isDigest } from '../base/ids.ts'
import type { ChunkCondition } from './chunk-store.ts'
import { type Disk, errorCode } from './file-system.ts'
import { SEGMENT_BYTES } from './segment-pool.ts'

/**
 * Detects damaged chunks, and records them across restarts as empty marker files named by digest. A
 * damaged chunk stays in place, since its intact parts can still be read.
 *
 * Markers are not synced. If a marker is lost, the next read or scrub detects the damage again. A
 * stale marker costs one needless repair.
 */
export class ChunkDamage {
  readonly #disk: Disk
  readonly #directory: string
  readonly #damaged: Set<Digest>
  /** Checks in progress. A check becomes outdated if its file is replaced or removed meanwhile. */
  readonly #checks = new Set<{ readonly digest: Digest; isOutdated: boolean }>()

  private constructor(disk: Disk, directory: string, damaged: readonly Digest[]) {
    this.#disk = disk
    this.#directory = directory
    this.#damaged = new Set(damaged)
  }

  /** Loads the markers. `directory` is only created when the first marker is written. */
  static async open(disk: Disk, directory: string): Promise<ChunkDamage> {
    const names = (await disk.exists(directory)) ? await disk.list(directory) : []
    return new ChunkDamage(disk, directory, names.filter(isDigest))
  }

  get count(): number {
    return this.#damaged.size
  }

  has(digest: Digest): boolean {
    return this.#damaged.has(digest)
  }

  /** Hashes the file at `path` and records the result. */
  async check(digest: Digest, path: string): Promise<ChunkCondition> {
    const check = { digest, isOutdated: false }
    this.#checks.add(check)
    const condition = await this.#inspect(digest, path).finally(() => this.#checks.delete(check))
    if (check.isOutdated) return this.check(digest, path)
    await (condition === 'damaged' ? this.#mark(digest) : this.#unmark(digest))
    return condition
  }

  /** Clears the damage record of a chunk whose file was replaced or removed. */
  forget(digest: Digest): Promise<void> {
    for (const check of this.#checks) {
      if (check.digest === digest) check.isOutdated = true
    }
    return this.#unmark(digest)
  }

  async #inspect(digest: Digest, path: string): Promise<ChunkCondition> {
    try {
      return (await hashFile(this.#disk, path)) === digest ? 'intact' : 'damaged'
    } catch (error) {
      if (errorCode(error) === 'ENOENT') return 'missing'
      if (errorCode(error) === 'EIO') return 'damaged'
      throw error
    }
  }

  async #mark(digest: Digest): Promise<void> {
    if (this.#damaged.has(digest)) return
    this.#damaged.add(digest)
    try {
      await this.#disk.makeDirectory(this.#directory)
      const marker = await this.#disk.open(`${this.#directory}/${digest}`, 'create')
      await marker.close()
    } catch {
      // The disk may be full, for example. The damage is still remembered until the node stops.
    }
  }

  async #unmark(digest: Digest): Promise<void> {
    if (!this.#damaged.delete(digest)) return
    await this.#disk.unlink(`${this.#directory}/${digest}`).catch(() => {})
  }
}

async function hashFile(disk: Disk, path: string): Promise<string> {
  const file = await disk.open(path, 'read')
  try {
    const hash = createHash('sha256')
    const buffer = Buffer.allocUnsafeSlow(SEGMENT_BYTES)
    for (let position = 0; ; position += SEGMENT_BYTES) {
      const count = await file.read(buffer, position)
      hash.update(buffer.subarray(0, count))
      if (count < SEGMENT_BYTES) return hash.digest('hex')
    }
  } finally {
    await file.close()
  }
}
