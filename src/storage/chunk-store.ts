import type { Digest } from '../base/ids.ts'
import type { Corrupt, Missing, NoSpace } from '../base/port.ts'
import type { Result } from '../base/result.ts'

/**
 * Size of every chunk of a blob except the last. Large enough to keep the file count low, and small
 * enough that a lost chunk is cheap to fetch again.
 */
export const CHUNK_BYTES = 4 * 1_024 * 1_024

export type StageOptions = {
  readonly isReadBack?: boolean
  /** The size of the whole upload, if it is known. */
  readonly sizeBytes?: number
}

/** Immutable chunks of bytes on this node's disk, named by their SHA-256. */
export interface ChunkStore {
  /**
   * Starts an upload. The caller must always call `end` on it. Its chunks bypass the page cache,
   * unless `sizeBytes` is small, or `isReadBack` says that they are read as soon as they are sealed.
   */
  stage(options?: StageOptions): ChunkStage
  /**
   * Fills `into` with the chunk's bytes, starting at `position`. The bytes are not verified, since
   * the caller has the checksums. The store owns the buffer until the call resolves.
   */
  read(digest: Digest, into: Uint8Array, position: number): Promise<Result<void, Missing | Corrupt>>
  /** Reports whether the chunk exists and is not known to be damaged. Does not read its bytes. */
  has(digest: Digest): Promise<boolean>
  /**
   * Reads and hashes the whole chunk. Damage is remembered until the chunk is replaced, removed or
   * found intact.
   */
  verify(digest: Digest): Promise<ChunkCondition>
  /** Reports whether `verify` has found the chunk damaged. */
  isDamaged(digest: Digest): boolean
  /** Number of chunks that `verify` has found damaged. */
  readonly damagedCount: number
  /** Registers a listener that is called whenever a chunk becomes readable under its digest. */
  onPublished(listener: (digest: Digest) => void): void
  /**
   * Protects chunks from sweeps until the returned function is called, exactly once. Readers of a
   * blob that may be deleted meanwhile call this while the blob still exists. `digests` is only
   * called when a sweep needs the list.
   */
  hold(digests: () => Iterable<Digest>): () => void
  /**
   * Whether there may be unreferenced chunks, possibly from an earlier run. If so, call `sweep`.
   */
  readonly needsSweep: boolean
  /** Records that a blob was deleted, so that its chunks may be unreferenced. */
  expectOrphans(): void
  /**
   * Removes the chunks that are not in `referenced`, and returns their number. Skips chunks that
   * are held, published by an unfinished upload, or published, read or looked up since the call
   * began; `needsSweep` then becomes true again. Runs concurrently with uploads and reads, but only
   * one sweep may run at a time.
   *
   * `mayRemove` can veto the removal of each chunk. Without it, `referenced` must yield every
   * digest that any blob refers to when the iteration starts.
   *
   * With `only`, the sweep examines just these chunks, and does not clear `needsSweep`.
   */
  sweep(
    referenced: AsyncIterable<Digest>,
    mayRemove?: MayRemove,
    only?: ReadonlySet<Digest>,
  ): Promise<number>
  /**
   * Stops a running sweep, waits until all uploads have finished, and closes the store. No call may
   * follow.
   */
  close(): Promise<void>
}

export type ChunkCondition = 'intact' | 'damaged' | 'missing'

export type MayRemove = (digest: Digest) => Promise<boolean>

/**
 * The chunks of one upload, invisible until `publish`. Calls other than `read` must not overlap,
 * and after an error result only `end` may be called.
 */
export interface ChunkStage {
  /**
   * Appends to the current chunk. `bytes` must not change until the call resolves, and awaiting it
   * provides back-pressure. Whole segments from a `SegmentPool` are cheapest to write.
   */
  append(bytes: Uint8Array): Promise<Result<void, NoSpace>>
  /**
   * Finishes the current chunk, whose SHA-256 is `digest`. At most one chunk is being synced while
   * the next is filled.
   */
  seal(digest: Digest): Promise<Result<void, NoSpace>>
  /**
   * Fills `into` with bytes of a sealed chunk, starting at `position`. May be called at any time
   * before `end`, also concurrently with other calls. Rejects if the bytes cannot be read.
   */
  read(digest: Digest, into: Uint8Array, position: number): Promise<void>
  /**
   * Makes all sealed chunks readable under their digests. They are durable once the result is ok.
   */
  publish(): Promise<Result<void, NoSpace>>
  /**
   * Finishes the upload. `outcome` is one of:
   * - `kept`: something durable refers to the chunks.
   * - `dropped`: this upload will never refer to the chunks. They are removed, unless they existed
   *   before or another caller may rely on them.
   * - `unknown`: a later sweep decides.
   */
  end(outcome: StageOutcome): Promise<void>
}

export type StageOutcome = 'kept' | 'dropped' | 'unknown'
