import { assert } from '../base/assert.ts'
import type { Digest } from '../base/ids.ts'
import type { NoSpace } from '../base/port.ts'
import { err, ok, type Result } from '../base/result.ts'
import type { ChunkStage, StageOutcome } from './chunk-store.ts'
import type { FailStop } from './fail-stop.ts'
import { type Disk, type DiskFile, errorCode, isNoSpace } from './file-system.ts'
import type { SpaceGuard } from './free-space.ts'

/** The store that staged chunks move into. */
export interface StagingTarget {
  readonly disk: Disk
  readonly space: SpaceGuard
  readonly failStop: FailStop
  /** Returns an unused path in the staging directory. */
  temporaryPath(): string
  /**
   * Renames the staged file to its digest. Pins the chunk until `release`, even if the call
   * rejects.
   */
  adopt(temporaryPath: string, digest: Digest): Promise<void>
  /**
   * Fills `into` with bytes of the chunk staged at `temporaryPath`, even if it was published since.
   */
  readStaged(
    temporaryPath: string,
    digest: Digest,
    into: Uint8Array,
    position: number,
  ): Promise<void>
  /** Closes the cached handle of a staged file that is being deleted. */
  forgetStaged(temporaryPath: string): void
  /** Makes the names of adopted chunks durable. */
  syncNames(digests: readonly Digest[]): Promise<void>
  release(digest: Digest, outcome: StageOutcome): Promise<void>
  stageEnded(stage: FileStage): void
}

type OpenChunk = { readonly path: string; readonly file: DiskFile; sizeBytes: number }
type SealedChunk = { readonly path: string; readonly digest: Digest }

/** An upload's chunks as files in the staging directory. */
export class FileStage implements ChunkStage {
  readonly #store: StagingTarget
  readonly #mode: 'create' | 'create-uncached'
  #current: OpenChunk | undefined
  readonly #sealed: SealedChunk[] = []
  #adoptedCount = 0
  /** The pending sync of the most recently sealed chunk. */
  #flushing: Promise<Result<void, NoSpace>> = Promise.resolve(ok(undefined))
  #isEnded = false
  readonly #ended = Promise.withResolvers<void>()

  constructor(store: StagingTarget, mode: 'create' | 'create-uncached') {
    this.#store = store
    this.#mode = mode
  }

  /** Resolves when the upload has finished. */
  get ended(): Promise<void> {
    return this.#ended.promise
  }

  async append(bytes: Uint8Array): Promise<Result<void, NoSpace>> {
    assert(!this.#isEnded, 'cannot append to an upload that has finished')
    return this.#guardWrite(async () => {
      if (!(await this.#store.space.admit(bytes.length, 'chunks'))) return err({ kind: 'no-space' })
      this.#current ??= await this.#createChunk()
      const chunk = this.#current
      await chunk.file.write(bytes, chunk.sizeBytes)
      chunk.sizeBytes += bytes.length
      return ok(undefined)
    })
  }

  async seal(digest: Digest): Promise<Result<void, NoSpace>> {
    const chunk = this.#current
    assert(chunk !== undefined, 'cannot seal an empty chunk')
    const flushed = await this.#flushing
    if (!flushed.ok) return flushed
    this.#current = undefined
    this.#sealed.push({ path: chunk.path, digest })
    this.#flushing = this.#guardWrite(async () => {
      try {
        await chunk.file.datasync()
      } finally {
        await chunk.file.close()
      }
      return ok(undefined)
    })
    // The next await handles a failure. Until then it must not count as an unhandled rejection.
    this.#flushing.catch(() => {})
    return ok(undefined)
  }

  async read(digest: Digest, into: Uint8Array, position: number): Promise<void> {
    const chunk = this.#sealed.find((sealed) => sealed.digest === digest)
    assert(
      chunk !== undefined && !this.#isEnded,
      'cannot read a staged chunk before it is sealed or after its upload has finished',
    )
    await this.#store.readStaged(chunk.path, digest, into, position)
  }

  async publish(): Promise<Result<void, NoSpace>> {
    assert(this.#current === undefined && this.#adoptedCount === 0, 'all chunks are sealed')
    const flushed = await this.#flushing
    if (!flushed.ok) return flushed
    return this.#guardWrite(async () => {
      for (const { path, digest } of this.#sealed) {
        this.#adoptedCount++
        await this.#store.adopt(path, digest)
      }
      await this.#store.syncNames(this.#sealed.map(({ digest }) => digest))
      // Another upload's sync of the same directory may have failed meanwhile. The kernel reports
      // such an error only once.
      this.#store.failStop.check()
      return ok(undefined)
    })
  }

  async end(outcome: StageOutcome): Promise<void> {
    assert(!this.#isEnded, 'an upload ends once')
    this.#isEnded = true
    try {
      await this.#flushing.catch(() => {})
      await this.#current?.file.close()
      for (const { digest } of this.#sealed.slice(0, this.#adoptedCount)) {
        await this.#store.release(digest, outcome)
      }
      if (outcome === 'dropped') await this.#unlinkStaged()
    } catch (error) {
      throw this.#store.failStop.fail(error)
    } finally {
      this.#store.stageEnded(this)
      this.#ended.resolve()
    }
  }

  async #unlinkStaged(): Promise<void> {
    const paths = this.#sealed.map(({ path }) => path)
    if (this.#current !== undefined) paths.push(this.#current.path)
    for (const path of paths) {
      this.#store.forgetStaged(path)
      await this.#store.disk.unlink(path).catch((error: unknown) => {
        // A published chunk has already been moved.
        if (errorCode(error) !== 'ENOENT') throw error
      })
    }
  }

  async #createChunk(): Promise<OpenChunk> {
    const path = this.#store.temporaryPath()
    return { path, file: await this.#store.disk.open(path, this.#mode), sizeBytes: 0 }
  }

  async #guardWrite(work: () => Promise<Result<void, NoSpace>>): Promise<Result<void, NoSpace>> {
    this.#store.failStop.check()
    try {
      return await work()
    } catch (error) {
      if (isNoSpace(error)) return err({ kind: 'no-space' })
      throw this.#store.failStop.fail(error)
    }
  }
}
