/**
 * Chunks as files: `<directory>/<first 2 hex digits>/<digest>`, staged in `<directory>/tmp`. A
 * file's bytes are durable before it is renamed, and its name before `publish` resolves.
 *
 * Orphans are published chunks that nothing refers to: their blob was deleted, or the node died in
 * between. The file `unclean` tells the next start that there may be some. A sweep never removes a
 * chunk that an upload needs, because:
 * 1. Chunks that are referred to at the beginning are in `referenced`, or `mayRemove` keeps them.
 * 2. A later reference comes from an upload that has the chunk pinned at the beginning, or that
 *    publishes it or looks it up later. Each of these puts it among the chunks in use.
 * 3. The sweep checks those in the same step in which it starts to unlink, and `adopt` and `has`
 *    wait for an unlink of the same digest. So only files from before both are removed.
 */
import { assert } from '../base/assert.ts'
import { concurrently } from '../base/concurrently.ts'
import { AetherError } from '../base/fault.ts'
import { type Digest, isDigest } from '../base/ids.ts'
import type { Corrupt, Missing } from '../base/port.ts'
import { err, ok, type Result } from '../base/result.ts'
import { ChunkDamage } from './chunk-damage.disk.ts'
import { type ChunkHome, FileStage } from './chunk-stage.disk.ts'
import type {
  ChunkCondition,
  ChunkStage,
  ChunkStore,
  MayRemove,
  StageOutcome,
} from './chunk-store.ts'
import { DigestFilter } from './digest-filter.ts'
import { DirectorySync } from './directory-sync.ts'
import type { FailStop } from './fail-stop.ts'
import { FileHandles } from './file-handles.ts'
import { type Disk, errorCode, parentDirectory } from './file-system.ts'
import type { SpaceGuard } from './free-space.ts'

/**
 * Open files kept for reading; with sockets and LevelDB's tables this stays far below the usual
 * limit of 1,024.
 */
const HANDLES_MAX = 256

/** Directories swept at a time: `mayRemove` may wait for other nodes. */
const SHARDS_AT_ONCE = 8

/**
 * The parts shared with the engine, and a directory that is never removed. The engine's lock guards
 * it.
 */
export type ChunkFilesOptions = {
  readonly disk: Disk
  readonly directory: string
  readonly space: SpaceGuard
  readonly failStop: FailStop
}

export async function openChunkFiles(options: ChunkFilesOptions): Promise<ChunkStore> {
  const { disk, directory } = options
  const present = new Set(await disk.list(directory))
  const missing = ['tmp', ...shardNames()].filter((name) => !present.has(name))
  await Promise.all(missing.map((name) => disk.makeDirectory(`${directory}/${name}`)))
  const isUnclean = present.has('unclean')
  if (!isUnclean) await (await disk.open(`${directory}/unclean`, 'create')).close()
  await disk.syncDirectory(directory)
  for (const name of await disk.list(`${directory}/tmp`)) {
    await disk.unlink(`${directory}/tmp/${name}`)
  }
  return new ChunkFiles(options, await ChunkDamage.open(disk, `${directory}/damaged`), isUnclean)
}

/**
 * Unfinished uploads that have published a chunk. While one of them may succeed, the end of another
 * does not remove the file.
 */
type Pin = { holders: number; isKept: boolean; readonly wasPresent: Promise<boolean> }

class ChunkFiles implements ChunkStore, ChunkHome {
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
  readonly #listeners: ((digest: Digest) => void)[] = []
  /** During a sweep: the chunks that were in use since it began. */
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

  stage({ isReadBack } = { isReadBack: false }): ChunkStage {
    assert(!this.#isClosed, 'the chunk store is closed')
    const stage = new FileStage(this, isReadBack ? 'create' : 'create-uncached')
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
      // Otherwise it would be found, and gone a moment later.
      const unlinking = this.#unlinking.get(digest)
      if (unlinking !== undefined) await unlinking
      const count = await this.#handles.use(this.#path(digest), (file) => file.read(into, position))
      if (count === into.length) return ok(undefined)
      return err({ kind: 'corrupt', reason: `chunk ${digest} is too short` })
    } catch (error) {
      return readRefusal(digest, error)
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
    this.#listeners.push(listener)
  }

  /** A caller that has seen a chunk may rely on it: it stays even if its upload is dropped. */
  #markUsed(digest: Digest): void {
    const pin = this.#pins.get(digest)
    if (pin !== undefined) pin.isKept = true
    this.#inUse?.add(digest)
  }

  hold(digests: () => Iterable<Digest>): () => void {
    // Two holds may share one function.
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
    mayRemove: MayRemove = always,
    only?: ReadonlySet<Digest>,
  ): Promise<number> {
    assert(
      !this.#isClosed && this.#sweeping === undefined,
      'cannot sweep unused chunks: the store is closed, or a sweep is already running',
    )
    this.#inUse = new DigestFilter()
    for (const digest of this.#pins.keys()) this.#inUse.add(digest)
    // Orphans from now on are left to the next sweep.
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
    // Not synced: if the file comes back, the next start sweeps in vain.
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
    // An earlier upload's pin already knows it, but a sweep may have run since.
    await this.#unlinking.get(digest)
    // Also over an older file: its bytes may have rotted, these have just been hashed.
    await this.disk.rename(temporaryPath, path)
    this.#handles.drop(path)
    this.#handles.drop(temporaryPath)
    await this.#damage.forget(digest)
    for (const listener of this.#listeners) listener(digest)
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
      // The chunk was published in between.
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
    // No await from here to the unlink: another caller finds the pin, or waits until the file is
    // gone.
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
      // Later holds belong to blobs that still exist.
      for (const digests of this.#holds) for (const digest of digests()) inUse.add(digest)
      let count = 0
      const shards = only ? new Set(Array.from(only, (it) => it.slice(0, 2))) : shardNames()
      await concurrently(shards, SHARDS_AT_ONCE, async (shard) => {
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
      if (!isDigest(name) || only?.has(name) === false || needed.mayHave(name)) continue
      if (!(await mayRemove(name)) || inUse.mayHave(name)) {
        this.#mayHaveOrphans = true
        continue
      }
      await this.#unlink(name)
      count++
    }
    // Otherwise a clean end followed by power loss would bring them back for good.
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
    return `${this.#directory}/${digest.slice(0, 2)}/${digest}`
  }
}

type Sweep = {
  readonly needed: DigestFilter
  readonly inUse: DigestFilter
  readonly mayRemove: MayRemove
  readonly only: ReadonlySet<Digest> | undefined
}

const always: MayRemove = async () => true

function shardNames(): string[] {
  return Array.from({ length: 256 }, (_, i) => i.toString(16).padStart(2, '0'))
}

function readRefusal(digest: Digest, error: unknown): Result<never, Missing | Corrupt> {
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
