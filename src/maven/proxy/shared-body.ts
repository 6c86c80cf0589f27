import { createHash } from 'node:crypto'
import { streamOf } from '../../base/bytes.ts'
import type { Digest } from '../../base/ids.ts'
import type { BlobStore, ByteRange, PartialBlob } from '../../base/port.ts'
import { giveBack } from '../../base/transient.ts'
import { pieces } from '../store/content.ts'
import type { Sums } from '../store/record.ts'

/**
 * The end of a file that no client gets before the whole file is verified. Without it no build uses
 * the file.
 */
const HELD_BACK_BYTES = 16 * 1_024

/** Kept in memory even when they are on the disk, for clients that keep up. */
const RECENT_BYTES = 512 * 1_024

/** A client that has fallen behind reads this much at a time. */
const READ_BYTES = 128 * 1_024

/** `users` are the readers whose clients are receiving it. */
type Piece = { readonly start: number; readonly bytes: Uint8Array; users: number; isOut: boolean }
type Reader = { at: number }
/**
 * A body that is stored while several clients read it, each at its own pace. The latest bytes are
 * in memory; a client that falls behind, or comes later, reads the earlier ones from the disk. No
 * client delays another or the storing.
 */
export class SharedBody {
  readonly sizeBytes: number
  readonly #blobs: BlobStore
  readonly #source: AsyncIterator<Uint8Array>
  readonly #windowBytesMax: () => number
  readonly #window: Piece[] = []
  readonly #readers = new Set<Reader>()
  #stored: PartialBlob | undefined
  #bytes: Uint8Array | undefined
  #isPassedOn = false
  #arrivedBytes = 0
  #verified: Sums | undefined
  #isRecorded = false
  /** The blob, once it is stored. */
  #digest: Digest | undefined
  #fault: string | undefined
  #change = Promise.withResolvers<void>()

  /** `windowBytesMax` is how much of the body may be in memory now. */
  constructor(
    source: AsyncIterable<Uint8Array>,
    sizeBytes: number,
    { blobs, windowBytesMax }: { blobs: BlobStore; windowBytesMax: () => number },
  ) {
    this.#source = source[Symbol.asyncIterator]()
    this.sizeBytes = sizeBytes
    this.#blobs = blobs
    this.#windowBytesMax = windowBytesMax
  }

  /**
   * For the one that stores the body. It may stop before the end; `close` ends the source. `began`
   * gets the first bytes.
   */
  taken(began: (first: Uint8Array) => void): AsyncIterable<Uint8Array> {
    const next = async (): Promise<IteratorResult<Uint8Array>> => {
      const step = await this.#source.next()
      if (!step.done && this.#add(step.value).start === 0) began(step.value)
      return step
    }
    return { [Symbol.asyncIterator]: () => ({ next }) }
  }

  /** A body that is not stored. */
  static of(bytes: Uint8Array, sums: Sums, blobs: BlobStore): SharedBody {
    const body = new SharedBody(streamOf([]), bytes.length, {
      blobs,
      windowBytesMax: () => bytes.length,
    })
    body.#add(bytes)
    body.#bytes = bytes
    body.verify(sums)
    return body
  }

  /** Where the bytes are being stored. */
  readonly storedIn = (stored: PartialBlob): void => {
    this.#stored = stored
  }

  /** False when the beginning is no longer available: only for a body that is not stored. */
  get isWhole(): boolean {
    return this.#has(0)
  }

  /** All bytes of a small file, which was verified before anyone could read it. */
  get bytes(): Uint8Array | undefined {
    return this.#bytes
  }

  /** The checksums of the file, once it is verified. */
  get sums(): Sums | undefined {
    return this.#verified
  }

  /** The file is what it should be, so readers get the rest of it too. */
  verify(sums: Sums): void {
    this.#verified = sums
    this.#changed()
  }

  /** Verified too; from now on readers get from this blob what is no longer in memory. */
  store(sums: Sums): void {
    this.#digest = sums.sha256
    this.verify(sums)
  }

  /** The blob stays, so the memory is given back as soon as nobody reads. */
  recorded(): void {
    this.#isRecorded = true
    this.#freeIfUnread()
  }

  /**
   * Readers fail, and so do their clients' downloads, unless the file is verified and in memory.
   */
  fail(reason: string): void {
    this.#fault = reason
    this.#changed()
  }

  async close(): Promise<void> {
    await this.#source.return?.()
  }

  /**
   * Takes the rest of a body that could not be stored, as fast as its readers, and returns its
   * sums. Undefined when the beginning is gone already, or nobody reads any more.
   */
  async passOn(): Promise<Sums | undefined> {
    if (this.#window[0]?.start !== 0) return undefined
    this.#isPassedOn = true
    const hashes = [createHash('sha256'), createHash('sha1')] as const
    const update = ({ bytes }: Piece) => hashes.forEach((hash) => void hash.update(bytes))
    this.#window.forEach(update)
    while (this.#readers.size > 0) {
      const change = this.#change.promise
      if (this.#arrivedBytes - this.#slowest() >= this.#windowBytesMax()) {
        await change
        continue
      }
      const step = await this.#source.next()
      if (step.done) {
        const [sha256, sha1] = hashes.map((hash) => hash.digest('hex'))
        return { sha256: sha256 as Digest, sha1: sha1 as string }
      }
      update(this.#add(step.value))
    }
    return undefined
  }

  /**
   * The bytes of the range as they arrive. A piece is valid until the next one is asked for. Throws
   * when the body fails.
   */
  async *read({ start, end }: ByteRange): AsyncGenerator<Uint8Array> {
    const reader: Reader = { at: start }
    this.#readers.add(reader)
    let memory: Uint8Array | undefined
    try {
      while (reader.at < end) {
        const change = this.#change.promise
        if (!this.#verified && this.#fault !== undefined) throw new Error(this.#fault)
        const limit = Math.min(end, this.#readableBytes())
        const recent = this.#recent(reader.at, limit)
        let piece = recent?.bytes.subarray(reader.at - recent.start, limit - recent.start)
        if (piece === undefined && this.#digest !== undefined) {
          const source = { kind: 'blob', digest: this.#digest } as const
          yield* pieces(this.#blobs, source, { start: reader.at, end })
          return
        }
        if (piece === undefined && reader.at < limit) {
          memory ??= new Uint8Array(READ_BYTES)
          const wanted = memory.subarray(0, limit - reader.at)
          const count = (await this.#stored?.read(reader.at, wanted)) ?? 0
          if (count > 0) piece = wanted.subarray(0, count)
        }
        if (piece === undefined) {
          if (this.#fault !== undefined) throw new Error(this.#fault)
          if (!this.#has(reader.at))
            throw new Error(
              'cannot read the file from a shared upstream download: the start of the file is no longer in memory',
            )
          await change
          continue
        }
        // The piece has no length any more when its memory was given back.
        const next = reader.at + piece.length
        if (recent !== undefined) recent.users += 1
        try {
          yield piece
        } finally {
          if (recent !== undefined) {
            recent.users -= 1
            free(recent)
          }
        }
        reader.at = next
        if (this.#isPassedOn) this.#changed()
      }
    } finally {
      this.#readers.delete(reader)
      this.#freeIfUnread()
      this.#changed()
    }
  }

  #freeIfUnread(): void {
    if (!this.#isRecorded || this.#readers.size > 0) return
    for (const { bytes } of this.#window.splice(0)) giveBack(bytes)
  }

  #has(at: number): boolean {
    return !this.#isPassedOn || at >= (this.#window[0]?.start ?? 0)
  }

  #readableBytes(): number {
    if (this.#verified) return this.sizeBytes
    return Math.min(this.#arrivedBytes, this.sizeBytes - HELD_BACK_BYTES)
  }

  /** The piece in memory that has the byte at `at`, if that is before `limit`. */
  #recent(at: number, limit: number): Piece | undefined {
    if (at >= limit || at < (this.#window[0]?.start ?? limit)) return undefined
    return this.#window.findLast(({ start }) => start <= at)
  }

  #add(bytes: Uint8Array): Piece {
    const piece = { start: this.#arrivedBytes, bytes, users: 0, isOut: false }
    this.#window.push(piece)
    this.#arrivedBytes += bytes.length
    const dispensable = this.#isPassedOn
      ? this.#slowest()
      : Math.min(
          Math.max(this.#stored?.sizeBytes ?? 0, this.#arrivedBytes - this.#windowBytesMax()),
          this.#arrivedBytes - RECENT_BYTES,
        )
    while ((this.#window[1]?.start ?? Number.POSITIVE_INFINITY) <= dispensable) {
      const out = this.#window.shift()
      if (out === undefined) break
      out.isOut = true
      free(out)
    }
    this.#changed()
    return piece
  }

  #slowest(): number {
    return Math.min(...Array.from(this.#readers, ({ at }) => at))
  }

  #changed(): void {
    this.#change.resolve()
    this.#change = Promise.withResolvers()
  }
}

/**
 * Gives the memory back at once. The collector would let much of it pile up, since it is outside of
 * its heap.
 */
function free({ bytes, users, isOut }: Piece): void {
  if (isOut && users === 0) giveBack(bytes)
}
