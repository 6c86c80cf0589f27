import { createHash } from 'node:crypto'
import type { Digest, NodeId } from '../../../base/ids.ts'
import type { NoSpace } from '../../../base/port.ts'
import type { Result } from '../../../base/result.ts'
import {
  type ChunkStage,
  type ChunkStore,
  SegmentPool,
  type StageOutcome,
} from '../../../storage/index.ts'
import type { StoreRequest, StoreResponse } from './chunk-request.ts'

/**
 * Stores chunks that other nodes send. A chunk is staged while it arrives, and published if its
 * SHA-256 matches. An incomplete chunk is dropped after `IDLE_TIMEOUT_MS` without data.
 *
 * A stored chunk is pinned, so that no sweep removes it before it has a reference. It is unpinned
 * when the sender keeps or abandons it, when the sender disconnects, after `PIN_TIMEOUT_MS`, or
 * when too many newer chunks are pinned.
 */
export class ChunkReceiver {
  readonly #chunks: ChunkStore
  readonly #segments = new SegmentPool()
  readonly #isConnected: (peer: NodeId) => boolean
  readonly #pinnedMax: number
  readonly #incoming = new Map<string, IncomingChunk>()
  /** The stored chunks that are pinned, and so can still be abandoned, oldest first. */
  readonly #pinned = new Map<string, StoredChunk>()
  readonly #cleanups = new Set<Promise<void>>()
  #timer: NodeJS.Timeout | undefined
  #isClosed = false

  /** Creates a receiver. Only the newest `pinnedMax` stored chunks stay pinned. */
  constructor(chunks: ChunkStore, isConnected: (peer: NodeId) => boolean, pinnedMax = PINNED_MAX) {
    this.#chunks = chunks
    this.#isConnected = isConnected
    this.#pinnedMax = pinnedMax
  }

  /**
   * Stores one segment. Its bytes are copied before the call returns. Rejects if the disk fails.
   */
  async store(from: NodeId, segment: StoreRequest): Promise<StoreResponse> {
    const key = transferKey(from, segment.transfer)
    const incoming = this.#incoming.get(key) ?? this.#begin(from, key, segment)
    if (incoming === 'busy' || incoming === 'unexpected') return incoming
    const isNextSegment =
      segment.position === incoming.receivedBytes && isSameChunk(incoming, segment)
    if (incoming.isBusy || !isNextSegment) {
      this.#drop(key, incoming)
      return 'unexpected'
    }
    incoming.isBusy = true
    incoming.lastSegmentMs = performance.now()
    const writing = this.#writeSegment(incoming, segment.bytes)
    incoming.work = writing.then(
      () => {},
      () => {},
    )
    try {
      const response = await writing
      incoming.isBusy = false
      // The sender disconnected or abandoned the transfer during the write, which dropped the
      // transfer and its data.
      if (this.#incoming.get(key) !== incoming) return 'unexpected'
      if (response === 'stored') this.#pin(key, incoming)
      else if (response !== 'taken') this.#drop(key, incoming)
      return response
    } catch (error) {
      this.#drop(key, incoming)
      throw error
    }
  }

  /**
   * Drops a transfer's chunk even if it is complete, unless another upload has also stored it or a
   * reader has seen it.
   */
  abandon(from: NodeId, transfer: number): void {
    const key = transferKey(from, transfer)
    const incoming = this.#incoming.get(key)
    if (incoming !== undefined) this.#drop(key, incoming)
    this.#unpin(key, 'dropped')
  }

  /** Unpins a chunk whose reference is written, and reports whether the chunk is on this node. */
  async keep(from: NodeId, transfer: number, digest: Digest): Promise<boolean> {
    const isPresent = !this.#isClosed && (await this.#chunks.has(digest))
    this.#unpin(transferKey(from, transfer), 'kept')
    return isPresent
  }

  /**
   * Cleans up the transfers of a disconnected sender. The periodic check alone would miss a sender
   * that restarts between two checks, and would keep its chunks pinned for `PIN_TIMEOUT_MS`.
   */
  disconnected(peer: NodeId): void {
    for (const [key, incoming] of [...this.#incoming]) {
      if (incoming.from === peer) this.#drop(key, incoming)
    }
    for (const [key, { from }] of [...this.#pinned]) {
      if (from === peer) this.#unpin(key, 'unknown')
    }
  }

  /** Drops incomplete chunks and unpins stored chunks. No method may be called afterwards. */
  async close(): Promise<void> {
    this.#isClosed = true
    clearInterval(this.#timer)
    for (const [key, incoming] of [...this.#incoming]) this.#drop(key, incoming)
    for (const key of [...this.#pinned.keys()]) this.#unpin(key, 'unknown')
    await Promise.all(this.#cleanups)
  }

  #begin(from: NodeId, key: string, segment: StoreRequest): IncomingChunk | 'busy' | 'unexpected' {
    if (segment.position !== 0 || this.#pinned.has(key)) return 'unexpected'
    const openTransfers = [...this.#incoming.values()].filter((incoming) => incoming.from === from)
    if (this.#isClosed || openTransfers.length >= INCOMING_PER_PEER_MAX) return 'busy'
    const { digest, sizeBytes } = segment
    const incoming: IncomingChunk = {
      from,
      digest,
      sizeBytes,
      stage: this.#chunks.stage({ sizeBytes }),
      hash: createHash('sha256'),
      work: Promise.resolve(),
      receivedBytes: 0,
      isBusy: false,
      lastSegmentMs: performance.now(),
    }
    this.#incoming.set(key, incoming)
    this.#timer ??= setInterval(() => this.#expireStale(), CHECK_MS).unref()
    return incoming
  }

  async #writeSegment(incoming: IncomingChunk, bytes: Uint8Array): Promise<StoreResponse> {
    const { length } = bytes
    const appended = await this.#append(incoming, bytes)
    if (!appended.ok) return appended.error.kind
    incoming.receivedBytes += length
    if (incoming.receivedBytes < incoming.sizeBytes) return 'taken'
    if (incoming.hash.digest('hex') !== incoming.digest) return 'unexpected'
    const sealed = await incoming.stage.seal(incoming.digest)
    if (!sealed.ok) return sealed.error.kind
    const published = await incoming.stage.publish()
    return published.ok ? 'stored' : published.error.kind
  }

  /**
   * Appends a segment through a page-aligned buffer. Copying to that buffer is cheaper than an
   * unaligned write.
   */
  async #append({ stage, hash }: IncomingChunk, bytes: Uint8Array): Promise<Result<void, NoSpace>> {
    const segment = this.#segments.acquire()
    try {
      segment.set(bytes)
      const appending = stage.append(segment.subarray(0, bytes.length))
      // Hash while the write is in progress.
      hash.update(bytes)
      return await appending
    } finally {
      this.#segments.release(segment)
    }
  }

  #drop(key: string, incoming: IncomingChunk): void {
    if (this.#incoming.get(key) !== incoming) return
    this.#incoming.delete(key)
    this.#trackCleanup(incoming.work.then(() => incoming.stage.end('dropped')))
  }

  #pin(key: string, { from, stage, lastSegmentMs }: IncomingChunk): void {
    this.#incoming.delete(key)
    this.#pinned.set(key, { from, stage, lastSegmentMs })
    const [oldest] = this.#pinned.keys()
    if (oldest !== undefined && this.#pinned.size > this.#pinnedMax) {
      this.#unpin(oldest, 'unknown')
    }
  }

  #unpin(key: string, outcome: StageOutcome): void {
    const stored = this.#pinned.get(key)
    if (stored === undefined) return
    this.#pinned.delete(key)
    this.#trackCleanup(stored.stage.end(outcome))
  }

  #trackCleanup(cleanup: Promise<void>): void {
    // A disk failure stops the node separately, so the error is ignored here.
    const settled = cleanup.catch(() => {})
    this.#cleanups.add(settled)
    void settled.then(() => this.#cleanups.delete(settled))
  }

  /** Drops or unpins the chunks whose sender has timed out or disconnected. */
  #expireStale(): void {
    const nowMs = performance.now()
    for (const [key, incoming] of [...this.#incoming]) {
      const isIdle = !incoming.isBusy && incoming.lastSegmentMs < nowMs - IDLE_TIMEOUT_MS
      if (isIdle || !this.#isConnected(incoming.from)) this.#drop(key, incoming)
    }
    for (const [key, { from, lastSegmentMs }] of [...this.#pinned]) {
      const isOld = lastSegmentMs < nowMs - PIN_TIMEOUT_MS
      if (isOld || !this.#isConnected(from)) this.#unpin(key, 'unknown')
    }
    if (this.#incoming.size + this.#pinned.size > 0) return
    clearInterval(this.#timer)
    this.#timer = undefined
  }
}

/** Maximum number of incoming transfers per peer. It exceeds what a peer sends concurrently. */
const INCOMING_PER_PEER_MAX = 64

/**
 * Idle timeout of a transfer. On a slow link, a segment waits for those of all other transfers. A
 * sender that gives up says so.
 */
const IDLE_TIMEOUT_MS = 60_000
const CHECK_MS = 1_000

/**
 * Maximum number of pinned chunks, at about a kilobyte of memory each. The limit covers 32 GiB of
 * unfinished uploads.
 */
const PINNED_MAX = 8_192

/** Maximum time that a stored chunk stays pinned. Only the slowest uploads take longer. */
const PIN_TIMEOUT_MS = 3_600_000

type StoredChunk = Pick<IncomingChunk, 'from' | 'stage' | 'lastSegmentMs'>

type IncomingChunk = {
  readonly from: NodeId
  readonly digest: Digest
  readonly sizeBytes: number
  readonly stage: ChunkStage
  readonly hash: ReturnType<typeof createHash>
  /** The write of the current segment. Never rejects. */
  work: Promise<void>
  receivedBytes: number
  isBusy: boolean
  lastSegmentMs: number
}

function transferKey(from: NodeId, transfer: number): string {
  return `${transfer} ${from}`
}

function isSameChunk(incoming: IncomingChunk, { digest, sizeBytes }: StoreRequest): boolean {
  return incoming.digest === digest && incoming.sizeBytes === sizeBytes
}
