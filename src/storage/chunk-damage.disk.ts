import { createHash } from 'node:crypto'
import { type Digest, isDigest } from '../base/ids.ts'
import type { ChunkCondition } from './chunk-store.ts'
import { type Disk, errorCode } from './file-system.ts'
import { SEGMENT_BYTES } from './segment-pool.ts'

/**
 * Finds damaged chunks and remembers them across restarts, as empty files named by their digests.
 * A damaged chunk stays in place, since its other segments can still be read.
 *
 * Markers are not synced: a lost one is found again by the next read or scrub, and a stale one
 * costs one needless repair.
 */
export class ChunkDamage {
  readonly #disk: Disk
  readonly #directory: string
  readonly #damaged: Set<Digest>
  /** The checks under way. Their result is void if the file is replaced or removed meanwhile. */
  readonly #checks = new Set<{ readonly digest: Digest; isOutdated: boolean }>()

  private constructor(disk: Disk, directory: string, damaged: readonly Digest[]) {
    this.#disk = disk
    this.#directory = directory
    this.#damaged = new Set(damaged)
  }

  /** `directory` is created with the first marker. */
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

  /** The chunk's file was replaced or removed. */
  forget(digest: Digest): Promise<void> {
    for (const check of this.#checks) if (check.digest === digest) check.isOutdated = true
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
      await (await this.#disk.open(`${this.#directory}/${digest}`, 'create')).close()
    } catch {
      // On a full disk the damage is known until the node stops.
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
    const memory = Buffer.allocUnsafeSlow(SEGMENT_BYTES)
    for (let position = 0; ; position += SEGMENT_BYTES) {
      const count = await file.read(memory, position)
      hash.update(memory.subarray(0, count))
      if (count < SEGMENT_BYTES) return hash.digest('hex')
    }
  } finally {
    await file.close()
  }
}
