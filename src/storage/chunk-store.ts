import type { Digest } from '../base/ids.ts'
import type { Corrupt, Missing, NoSpace } from '../base/port.ts'
import type { Result } from '../base/result.ts'

/**
 * All chunks of a blob but the last have this size: few files, and little to fetch again when one
 * is lost.
 */
export const CHUNK_BYTES = 4 * 1_024 * 1_024

/** Immutable chunks of bytes on this node's disk, named by their SHA-256. */
export interface ChunkStore {
  /**
   * Begins an upload. The caller ends it, always. `isReadBack`: the chunks are read as soon as they
   * are sealed, to be passed on, so that the system should keep them in memory.
   */
  stage(options?: { readonly isReadBack: boolean }): ChunkStage
  /**
   * Fills `into` with the chunk's bytes from `position` on. They are not verified: the caller holds
   * the checksums. The buffer belongs to the store until it resolves.
   */
  read(digest: Digest, into: Uint8Array, position: number): Promise<Result<void, Missing | Corrupt>>
  /** Whether the chunk exists and is not known to be damaged; its bytes are not read. */
  has(digest: Digest): Promise<boolean>
  /** Reads and hashes the whole chunk. Damage is remembered until it is replaced or removed. */
  verify(digest: Digest): Promise<ChunkCondition>
  /** Whether `verify` has found the chunk damaged. */
  isDamaged(digest: Digest): boolean
  /** How many chunks `verify` has found damaged. */
  readonly damagedCount: number
  /** `listener` is called whenever a chunk becomes readable under its digest. */
  onPublished(listener: (digest: Digest) => void): void
  /**
   * Keeps these chunks from sweeps until the returned function is called, once. For readers of a
   * blob that may be deleted meanwhile; call it while the blob exists. `digests` is called only
   * when a sweep needs it.
   */
  hold(digests: () => Iterable<Digest>): () => void
  /** There may be chunks that no blob refers to, perhaps from an earlier run: call `sweep`. */
  readonly needsSweep: boolean
  /** A blob was deleted, and its chunks may be unused. */
  expectOrphans(): void
  /**
   * Removes the chunks that are not in `referenced`, and returns their number. Spares those that
   * are held, published by an unfinished upload, or published, read or looked up since the call;
   * `needsSweep` is then true again. Runs beside uploads and reads, one sweep at a time.
   *
   * `mayRemove` has the last word on each chunk. Without it, `referenced` must yield every digest
   * that any blob refers to when it is first read.
   *
   * With `only`, it examines just these chunks, and `needsSweep` stays as it is.
   */
  sweep(
    referenced: AsyncIterable<Digest>,
    mayRemove?: MayRemove,
    only?: ReadonlySet<Digest>,
  ): Promise<number>
  /** Stops a sweep. All uploads have ended and no call may follow. */
  close(): Promise<void>
}

export type ChunkCondition = 'intact' | 'damaged' | 'missing'

export type MayRemove = (digest: Digest) => Promise<boolean>

/**
 * The chunks of one upload, invisible until `publish`. One call at a time; after a refusal only
 * `end` may follow.
 */
export interface ChunkStage {
  /**
   * Adds to the current chunk. `bytes` must not change until it resolves; awaiting it is the
   * back-pressure. Cheapest are whole segments of a `SegmentPool`.
   */
  append(bytes: Uint8Array): Promise<Result<void, NoSpace>>
  /**
   * Ends the current chunk, whose SHA-256 is `digest`. At most one chunk is being synced while the
   * next is filled.
   */
  seal(digest: Digest): Promise<Result<void, NoSpace>>
  /**
   * Fills `into` with bytes of a sealed chunk from `position` on. Allowed at any time before `end`,
   * beside other calls. Rejects when the bytes cannot be read.
   */
  read(digest: Digest, into: Uint8Array, position: number): Promise<void>
  /**
   * Makes all sealed chunks readable under their digests; they are durable when it resolves with
   * ok.
   */
  publish(): Promise<Result<void, NoSpace>>
  /**
   * `kept`: something durable refers to the chunks. `dropped`: nothing ever will, and they are
   * removed. `unknown`: a later sweep decides.
   */
  end(outcome: StageOutcome): Promise<void>
}

export type StageOutcome = 'kept' | 'dropped' | 'unknown'
