import type { Kind, Span } from '../engine.ts'
import type { NamedCache } from '../named-cache.ts'
import { SnapshotCursor } from '../snapshot-cursor.ts'
import { FRAME_BYTES, Frame } from './frame.ts'
import { FrameFile } from './frame-file.disk.ts'
import type { Journal } from './journaled-cache.ts'
import { encodeDescription, replay } from './saved-cache.ts'

export type JournalOptions = {
  readonly path: string
  /** Returns the cache, or undefined if it has not been created yet. */
  readonly cache: () => NamedCache | undefined
  readonly warn: (reason: string) => void
}

/** The cache state that a journal records besides the entries. */
type CacheMetadata = Pick<NamedCache, 'settings' | 'uses' | 'epoch' | 'number' | 'isPartial'>

/**
 * The journal file of one cache. Changes are written once per event loop turn, and synced every
 * second. A file that has grown much larger than its cache is compacted: a new file receives a
 * snapshot of all entries, along with every change made in the meantime.
 */
export class CacheJournal implements Journal {
  readonly #options: JournalOptions
  readonly #frame = new Frame()
  #isWriteScheduled = false
  #isRestoring = false
  /** The current file. Undefined until the first write, and after a failure. */
  #file: FrameFile | undefined
  /** The file that a running compaction writes. */
  #nextFile: FrameFile | undefined
  /** Cursor of the snapshot that is being written to `#nextFile`. */
  #cursor: SnapshotCursor | undefined
  #writtenMetadata: CacheMetadata | undefined
  /**
   * Whether no file holds the cache's entries, as after an I/O error. Only a compaction may then
   * create the file.
   */
  #isIncomplete = false
  #isClosed = false
  /** Number of polls to wait after a failure before trying a new file. */
  #pollsUntilRetry = 0

  constructor(options: JournalOptions) {
    this.#options = options
  }

  /** Loads the file into an empty cache. The cache stays empty if the file cannot be read. */
  restore(cache: NamedCache): void {
    this.#isRestoring = true
    this.#attempt(() => {
      this.#file = FrameFile.open(this.#options.path, (frame) => replay(frame, cache))
    })
    this.#isRestoring = false
    if (this.#isIncomplete) cache.engine.clear()
  }

  put(key: Span, value: Span, kind: Kind, expiryMs: number): void {
    if (this.#beginChange()) this.#frame.put(key, value, kind, expiryMs)
  }

  expire(key: Span, expiryMs: number): void {
    if (this.#beginChange()) this.#frame.expire(key, expiryMs)
  }

  delete(key: Span): void {
    if (this.#beginChange()) this.#frame.delete(key)
  }

  rename(key: Span, newKey: Span): void {
    if (this.#beginChange()) this.#frame.rename(key, newKey)
    if (this.#nextFile !== undefined) this.#cursor?.renamed(newKey)
  }

  putItem(key: Span, item: Span, value: Span): void {
    if (this.#beginChange()) this.#frame.putItem(key, item, value)
  }

  deleteItem(key: Span, item: Span): void {
    if (this.#beginChange()) this.#frame.deleteItem(key, item)
  }

  clear(): void {
    this.#frame.clear()
    this.#writtenMetadata = undefined
    if (this.#file === undefined && this.#nextFile === undefined) return
    this.#attempt(() => this.#deleteFiles())
    // Start a new file even without entries, to record the number of the last change.
    this.#scheduleWrite()
  }

  rewrite(): void {
    const cache = this.#options.cache()
    if (cache === undefined || (this.#file === undefined && cache.engine.count === 0)) return
    // Keep `write` from creating a file, since it would be missing the existing entries.
    if (this.#file === undefined) this.#isIncomplete = true
    const outdated = this.#nextFile
    this.#nextFile = undefined
    this.#attempt(() => outdated?.delete())
    this.#startCompaction(cache)
  }

  /** Syncs the file, and starts a compaction when one is due. Must be called every second. */
  poll(): void {
    const cache = this.#options.cache()
    if (cache === undefined) return
    if (this.#file?.isDeleted) {
      // The node deletes the file along with the rest of a blueprint's data.
      this.#file.close()
      this.#file = undefined
      cache.clear()
    }
    const fileBytesMax = COMPACTION_BYTES_MIN + COMPACTION_FACTOR * cache.engine.sizeBytes
    const isTooLarge = (this.#file?.sizeBytes ?? 0) > fileBytesMax
    if (this.#isIncomplete) this.#pollsUntilRetry--
    const isDue = this.#isIncomplete ? this.#pollsUntilRetry <= 0 : isTooLarge
    if (isDue && this.#nextFile === undefined) this.#startCompaction(cache)
    if (this.#file === undefined) return
    this.write()
    if (this.#file?.needsSync) this.#file.sync().catch((cause) => this.#fail(cause))
  }

  /** Appends the pending changes to the current file and to the file that will replace it. */
  write(): void {
    this.#isWriteScheduled = false
    const cache = this.#options.cache()
    if (this.#isClosed || cache === undefined) return
    if (this.#frame.isEmpty && isMetadataCurrent(this.#writtenMetadata, cache)) return
    const { settings, uses, epoch, number, isPartial } = cache
    if (this.#writtenMetadata?.settings !== settings || this.#writtenMetadata.uses !== uses) {
      this.#frame.about(encodeDescription(cache))
    }
    this.#writtenMetadata = { settings, uses, epoch, number, isPartial }
    const frame = this.#frame.take(cache)
    this.#attempt(() => {
      if (!this.#isIncomplete) this.#file ??= FrameFile.create(this.#options.path)
      this.#file?.append(frame)
      this.#nextFile?.append(frame)
    })
  }

  async sync(): Promise<void> {
    this.write()
    if (this.#isIncomplete) throw new Error('its journal cannot be written')
    await this.#file?.sync()
  }

  /** Stops recording changes, then syncs and closes the file. */
  async close(): Promise<void> {
    this.write()
    this.#isClosed = true
    this.#nextFile?.delete()
    this.#nextFile = undefined
    await this.#file?.sync().catch((cause) => this.#fail(cause))
    this.#file?.close()
    this.#file = undefined
  }

  /** Stops recording changes, and deletes the file. */
  remove(): void {
    this.#isClosed = true
    this.#attempt(() => this.#deleteFiles())
  }

  /** Reports whether a change can be recorded. If so, makes room for it and schedules a write. */
  #beginChange(): boolean {
    const isWritable = !this.#isIncomplete || this.#nextFile !== undefined
    if (this.#isRestoring || this.#isClosed || !isWritable) return false
    if (this.#frame.sizeBytes >= FRAME_BYTES) this.write()
    this.#scheduleWrite()
    return true
  }

  #scheduleWrite(): void {
    if (this.#isWriteScheduled) return
    this.#isWriteScheduled = true
    setImmediate(() => this.write())
  }

  /** Starts writing a new file that will replace the current file. */
  #startCompaction(cache: NamedCache): void {
    this.#attempt(() => {
      this.#nextFile = FrameFile.create(`${this.#options.path}${NEXT_SUFFIX}`)
      this.#writtenMetadata = undefined
      this.#cursor = new SnapshotCursor(cache.engine)
      this.#writeSnapshotBatch(cache, this.#nextFile, this.#cursor)
    })
  }

  /**
   * Writes one batch of the snapshot, and schedules the next. Changes made between batches are
   * appended in order, so the new file ends up current.
   */
  #writeSnapshotBatch(cache: NamedCache, next: FrameFile, cursor: SnapshotCursor): void {
    if (this.#nextFile !== next) return
    this.write()
    const frame = new Frame()
    let hasMore = true
    while (hasMore && frame.sizeBytes < BATCH_BYTES) hasMore = cursor.next(frame)
    this.#attempt(() => {
      next.append(frame.take(cache))
      if (hasMore) {
        setTimeout(() => this.#writeSnapshotBatch(cache, next, cursor), BATCH_INTERVAL_MS)
        return
      }
      void next.sync().then(
        () => this.#finishCompaction(next),
        (cause) => this.#fail(cause),
      )
    })
  }

  #finishCompaction(next: FrameFile): void {
    this.write()
    if (this.#nextFile !== next) return
    this.#attempt(() => {
      next.rename(this.#options.path)
      this.#file?.close()
      this.#file = next
      this.#nextFile = undefined
      this.#isIncomplete = false
    })
  }

  /** Runs file operations, and passes any error to `#fail`. */
  #attempt(work: () => void): void {
    try {
      work()
    } catch (cause) {
      this.#fail(cause as Error)
    }
  }

  /**
   * Handles an I/O error. The cache continues in memory, and its open files are deleted: a journal
   * with missing changes would bring back deleted entries.
   */
  #fail({ message }: Error): void {
    this.#options.warn(message)
    this.#isIncomplete = true
    this.#pollsUntilRetry = RETRY_POLLS
    this.#attempt(() => this.#deleteFiles())
  }

  #deleteFiles(): void {
    const files = [this.#file, this.#nextFile]
    this.#file = undefined
    this.#nextFile = undefined
    for (const file of files) file?.delete()
  }
}

function isMetadataCurrent(written: CacheMetadata | undefined, cache: NamedCache): boolean {
  const names = ['settings', 'uses', 'epoch', 'number', 'isPartial'] as const
  return written !== undefined && names.every((name) => written[name] === cache[name])
}

/** Suffix of a file that is still being written. */
export const NEXT_SUFFIX = '.next'

/**
 * A file is compacted when it exceeds this size plus twice the size of its cache. Small files are
 * not worth the work, and Redis uses the same factor.
 */
const COMPACTION_BYTES_MIN = 16 * 1_024 ** 2
const COMPACTION_FACTOR = 2

/** Size of a snapshot batch. Writing one blocks requests for about a millisecond. */
const BATCH_BYTES = 1_024 ** 2
const BATCH_INTERVAL_MS = 5

/** Polls between attempts after a failure. A minute gives an operator time to free disk space. */
const RETRY_POLLS = 60
