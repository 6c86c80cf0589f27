/**
 * Stores chunks as files: `<directory>/<first 2 hex digits>/<digest>`, staged in `<directory>/tmp`.
 * A file's bytes are durable before it is renamed, and its name is durable before `publish`
 * resolves.
 *
 * Orphans are published chunks that nothing refers to, because their blob was deleted or the node
 * crashed during the upload. The file `unclean` signals to the next start that orphans may exist. A
 * sweep never removes a chunk that an upload needs, because:
 * 1. Chunks that are referenced when the sweep starts are in `referenced`, or `mayRemove` keeps
 *    them.
 * 2. A later reference comes from an upload that had the chunk pinned when the sweep started, or
 *    that publishes it or looks it up later. Each of these adds the chunk to the in-use set.
 * 3. The sweep checks the in-use set and starts the unlink in one synchronous step, and `adopt` and
 *    `has` wait for a pending unlink of the same digest. So a sweep never removes a file that
 *    either call has seen.
 */
import { assert } from '../base/assert.ts'
import { concurrently } from '../base/concurrently.ts'
import { AetherError } from '../base/fault.ts'
import { type Digest, isDigest } from '../base/ids.ts'
import type { Corrupt, Missing } from '../base/port.ts'
import { err, ok, type Result } from '../base/result.ts'
import { ChunkDamage } from './chunk-damage.disk.ts'
import { FileStage, type StagingTarget } from './chunk-stage.disk.ts'
import type {
  ChunkCondition,
  ChunkStage,
  ChunkStore,
  MayRemove,
  StageOptions,
  StageOutcome,
} from './chunk-store.ts'
import { DigestFilter } from './digest-filter.ts'
import { DirectorySync } from './directory-sync.ts'
import type { FailStop } from './fail-stop.ts'
import { FileHandles } from './file-handles.ts'
import { type Disk, errorCode, parentDirectory } from './file-system.ts'
import type { SpaceGuard } from './free-space.ts'

/**
 * Maximum number of files kept open for reading. Together with sockets and LevelDB's tables, this
 * stays far below the usual limit of 1,024.
 */
const HANDLES_MAX = 256

/** Number of directories swept concurrently, because `mayRemove` may wait for other nodes. */
const SHARD_CONCURRENCY = 8

/**
 * Dependencies shared with the engine, and the chunk directory. The directory must never be
 * removed, and is guarded by the engine's lock.
 */
export type ChunkFilesOptions = {
  readonly disk: Disk
  readonly directory: string
  readonly space: SpaceGuard
  readonly failStop: FailStop
}

export async function openChunkFiles(options: ChunkFilesOptions): Promise<ChunkStore> {
  const { disk, directory } = options
  const names = new Set(await disk.list(directory))
  const missing = ['tmp', ...shardNames()].filter((name) => !names.has(name))
  await Promise.all(missing.map((name) => disk.makeDirectory(`${directory}/${name}`)))
  const isUnclean = names.has('unclean')
  if (!isUnclean) {
    const marker = await disk.open(`${directory}/unclean`, 'create')
    await marker.close()
  }
  await disk.syncDirectory(directory)
  for (const name of await disk.list(`${directory}/tmp`)) {
    await disk.unlink(`${directory}/tmp/${name}`)
  }
  const damage = await ChunkDamage.open(disk, `${directory}/damaged`)
  return new ChunkFiles(options, damage, isUnclean)
}

/** Up to this size, a copy into the page cache costs less than a direct write and the first read. */
const CACHED_UPLOAD_BYTES_MAX = 1_024 * 1_024

/**
 * The unfinished uploads that have published a chunk. The file is removed when the last of them is
 * dropped, unless it `isKept` for another user or `wasPresent` before the first upload.
 */
type Pin = { holders: number; isKept: boolean; readonly wasPresent: Promise<boolean> }

class ChunkFiles implements ChunkStore, StagingTarget {
  readonly disk: Disk
  readonly space: SpaceGuard
  readonly failStop: FailStop
  readonly #directory: string
  readonly #handles: FileHandles
  readonly #syncs: DirectorySync
  readonly #pins = new Map<Digest, Pin>()
  readonly #unlinking = new Map<Digest, Promise<void>>()
  readonly #holds = new Set<() => Iterable<Digest>>()
  readonly #damage: ChunkDamage
  readonly #publishListeners: ((digest: Digest) => void)[] = []
  /** Chunks used since the current sweep began. Undefined when no sweep is running. */
  #inUse: DigestFilter | undefined
  #sweeping: Promise<number> | undefined
  #mayHaveOrphans: boolean
  readonly #stages = new Set<FileStage>()
  #temporaryCount = 0
  #isClosed = false

  constructor(options: ChunkFilesOptions, damage: ChunkDamage, isUnclean: boolean) {
    const { disk, directory, space, failStop } = options
    this.#damage = damage
    this.disk = disk
    this.space = space
    this.failStop = failStop
    this.#directory = directory
    this.#handles = new FileHandles((path) => disk.open(path, 'read'), HANDLES_MAX)
    this.#syncs = new DirectorySync(disk)
    this.#mayHaveOrphans = isUnclean
  }

  stage({ isReadBack, sizeBytes = Number.POSITIVE_INFINITY }: StageOptions = {}): ChunkStage {
    assert(!this.#isClosed, 'the chunk store is closed')
    const isCached = isReadBack || sizeBytes <= CACHED_UPLOAD_BYTES_MAX
    const stage = new FileStage(this, isCached ? 'create' : 'create-uncached')
    this.#stages.add(stage)
    return stage
  }

  async read(
    digest: Digest,
    into: Uint8Array,
    position: number,
  ): Promise<Result<void, Missing | Corrupt>> {
    assert(!this.#isClosed, 'the chunk store is closed')
    this.#markUsed(digest)
    try {
      // Wait for a pending unlink, or the chunk would be found and then disappear.
      const unlinking = this.#unlinking.get(digest)
      if (unlinking !== undefined) await unlinking
      const count = await this.#handles.use(this.#path(digest), (file) => file.read(into, position))
      if (count === into.length) return ok(undefined)
      return err({ kind: 'corrupt', reason: `chunk ${digest} is too short` })
    } catch (error) {
      return classifyReadError(digest, error)
    }
  }

  async has(digest: Digest): Promise<boolean> {
    assert(!this.#isClosed, 'the chunk store is closed')
    this.#markUsed(digest)
    return (await this.#isPresent(digest)) && !this.#damage.has(digest)
  }

  verify(digest: Digest): Promise<ChunkCondition> {
    assert(!this.#isClosed, 'the chunk store is closed')
    return this.#damage.check(digest, this.#path(digest))
  }

  isDamaged(digest: Digest): boolean {
    return this.#damage.has(digest)
  }

  get damagedCount(): number {
    return this.#damage.count
  }

  onPublished(listener: (digest: Digest) => void): void {
    this.#publishListeners.push(listener)
  }

  /**
   * Records that a caller may rely on the chunk, so that it is kept even if its upload is dropped.
   */
  #markUsed(digest: Digest): void {
    const pin = this.#pins.get(digest)
    if (pin !== undefined) pin.isKept = true
    this.#inUse?.add(digest)
  }

  hold(digests: () => Iterable<Digest>): () => void {
    // The wrapper gives each hold its own identity, since two holds may share one function.
    const hold = () => digests()
    this.#holds.add(hold)
    return () => this.#holds.delete(hold)
  }

  get needsSweep(): boolean {
    return this.#mayHaveOrphans
  }

  expectOrphans(): void {
    this.#mayHaveOrphans = true
  }

  sweep(
    referenced: AsyncIterable<Digest>,
    mayRemove: MayRemove = alwaysRemove,
    only?: ReadonlySet<Digest>,
  ): Promise<number> {
    assert(
      !this.#isClosed && this.#sweeping === undefined,
      'cannot sweep unused chunks: the store is closed, or a sweep is already running',
    )
    this.#inUse = new DigestFilter()
    for (const digest of this.#pins.keys()) this.#inUse.add(digest)
    // Orphans created after this point are left to the next sweep.
    if (only === undefined) this.#mayHaveOrphans = false
    this.#sweeping = this.#sweep(referenced, { inUse: this.#inUse, mayRemove, only }).finally(
      () => {
        this.#sweeping = undefined
        this.#inUse = undefined
      },
    )
    return this.#sweeping
  }

  async close(): Promise<void> {
    assert(!this.#isClosed, 'the chunk store is already closed')
    this.#isClosed = true
    await this.#sweeping?.catch(() => {})
    await Promise.all([...this.#stages].map((stage) => stage.ended))
    this.#handles.clear()
    // Not synced: if the file reappears, the next start only runs a needless sweep.
    if (!this.#mayHaveOrphans) await this.disk.unlink(`${this.#directory}/unclean`)
  }

  temporaryPath(): string {
    this.#temporaryCount++
    return `${this.#directory}/tmp/${this.#temporaryCount}`
  }

  async adopt(temporaryPath: string, digest: Digest): Promise<void> {
    const path = this.#path(digest)
    this.#inUse?.add(digest)
    const pin = this.#pins.get(digest) ?? {
      holders: 0,
      isKept: false,
      wasPresent: this.#isPresent(digest),
    }
    this.#pins.set(digest, pin)
    pin.holders++
    await pin.wasPresent
    // `wasPresent` may come from an earlier upload's pin, and a sweep may have run since.
    await this.#unlinking.get(digest)
    // Replace an existing file too: it may be corrupt, while the new bytes have just been hashed.
    await this.disk.rename(temporaryPath, path)
    this.#handles.drop(path)
    this.#handles.drop(temporaryPath)
    await this.#damage.forget(digest)
    for (const listener of this.#publishListeners) listener(digest)
  }

  async readStaged(
    temporaryPath: string,
    digest: Digest,
    into: Uint8Array,
    position: number,
  ): Promise<void> {
    const fill = async (path: string) => {
      const count = await this.#handles.use(path, (file) => file.read(into, position))
      assert(count === into.length, 'a read went past the end of a staged chunk')
    }
    try {
      await fill(temporaryPath)
    } catch (error) {
      if (errorCode(error) !== 'ENOENT') throw error
      // The chunk has been published meanwhile.
      await fill(this.#path(digest))
    }
  }

  forgetStaged(temporaryPath: string): void {
    this.#handles.drop(temporaryPath)
  }

  async syncNames(digests: readonly Digest[]): Promise<void> {
    const directories = new Set(digests.map((digest) => parentDirectory(this.#path(digest))))
    await Promise.all([...directories].map((directory) => this.#syncs.sync(directory)))
  }

  async release(digest: Digest, outcome: StageOutcome): Promise<void> {
    const pin = this.#pins.get(digest)
    assert(pin !== undefined, 'cannot release a chunk that is not pinned')
    if (outcome !== 'dropped') pin.isKept = true
    // A dropped chunk's unlink is not synced, so power loss may bring it back.
    if (outcome !== 'kept') this.#mayHaveOrphans = true
    const wasPresent = await pin.wasPresent
    // No await from here to the unlink, so another caller either finds the pin or waits until the
    // file is deleted.
    pin.holders--
    if (pin.holders > 0) return
    this.#pins.delete(digest)
    if (!pin.isKept && !wasPresent) await this.#unlink(digest)
  }

  stageEnded(stage: FileStage): void {
    this.#stages.delete(stage)
  }

  async #isPresent(digest: Digest): Promise<boolean> {
    await this.#unlinking.get(digest)
    return this.disk.exists(this.#path(digest))
  }

  async #sweep(
    referenced: AsyncIterable<Digest>,
    { inUse, mayRemove, only }: Omit<Sweep, 'needed'>,
  ): Promise<number> {
    let isDone = false
    try {
      const needed = new DigestFilter()
      for await (const digest of referenced) {
        if (this.#isClosed) return 0
        needed.add(digest)
      }
      // Holds that are taken after this point need no check: their blobs still exist, so their
      // chunks are referenced.
      for (const digests of this.#holds) {
        for (const digest of digests()) inUse.add(digest)
      }
      let count = 0
      const shards = only === undefined ? shardNames() : new Set(Array.from(only, shardOf))
      await concurrently(shards, SHARD_CONCURRENCY, async (shard) => {
        const removed = await this.#sweepShard(shard, { needed, inUse, mayRemove, only })
        count += removed
      })
      isDone = !this.#isClosed
      return count
    } finally {
      if (!isDone) this.#mayHaveOrphans = true
    }
  }

  async #sweepShard(shard: string, { needed, inUse, mayRemove, only }: Sweep): Promise<number> {
    const directory = `${this.#directory}/${shard}`
    let count = 0
    for (const name of await this.disk.list(directory)) {
      if (this.#isClosed) return count
      if (!isDigest(name)) continue
      const isInScope = only === undefined || only.has(name)
      if (!isInScope || needed.mayHave(name)) continue
      if (!(await mayRemove(name)) || inUse.mayHave(name)) {
        this.#mayHaveOrphans = true
        continue
      }
      await this.#unlink(name)
      count++
    }
    // Without this sync, a power loss after a clean shutdown would restore the orphans permanently.
    if (count > 0) await this.disk.syncDirectory(directory)
    return count
  }

  async #unlink(digest: Digest): Promise<void> {
    const path = this.#path(digest)
    const unlinked = this.disk.unlink(path).catch((error: unknown) => {
      if (errorCode(error) !== 'ENOENT') throw this.failStop.fail(error)
    })
    this.#unlinking.set(digest, unlinked)
    try {
      await unlinked
    } finally {
      this.#unlinking.delete(digest)
      this.#handles.drop(path)
    }
    await this.#damage.forget(digest)
  }

  #path(digest: Digest): string {
    return `${this.#directory}/${shardOf(digest)}/${digest}`
  }
}

type Sweep = {
  readonly needed: DigestFilter
  readonly inUse: DigestFilter
  readonly mayRemove: MayRemove
  readonly only: ReadonlySet<Digest> | undefined
}

const alwaysRemove: MayRemove = async () => true

/** Returns the name of the subdirectory that holds a chunk. */
function shardOf(digest: Digest): string {
  return digest.slice(0, 2)
}

/** Returns the names of all subdirectories, from `00` to `ff`. */
function shardNames(): string[] {
  return Array.from({ length: 256 }, (_, i) => i.toString(16).padStart(2, '0'))
}

function classifyReadError(digest: Digest, error: unknown): Result<never, Missing | Corrupt> {
  const code = errorCode(error)
  if (code === 'ENOENT') return err({ kind: 'missing' })
  if (code === 'EIO') return err({ kind: 'corrupt', reason: `chunk ${digest}: ${code}` })
  throw new AetherError(
    'disk-failed',
    `cannot read chunk ${digest}: ${code}`,
    'check the permissions of the data directory and the open file limit',
    error,
  )
}
