import type { Kind, Span } from '../engine.ts'
import type { NamedCache } from '../named-cache.ts'
import { SnapshotCursor } from '../snapshot-cursor.ts'
import { FRAME_BYTES, Frame } from './frame.ts'
import { FrameFile } from './frame-file.disk.ts'
import type { Journal } from './journaled-cache.ts'
import { aboutOf, replay } from './saved-cache.ts'

export type JournalOptions = {
  readonly path: string
  /** Undefined until it was made. */
  readonly cache: () => NamedCache | undefined
  readonly warn: (reason: string) => void
}

/** What a file says about its cache besides the entries. */
type Said = Pick<NamedCache, 'settings' | 'uses' | 'epoch' | 'number' | 'isPartial'>

/**
 * The file of a cache. Changes are written when the requests that came together are answered, and
 * synced every second. A file that has become much larger than its cache is replaced: the next one
 * gets all entries, and meanwhile every change too.
 */
export class CacheJournal implements Journal {
  readonly #options: JournalOptions
  readonly #frame = new Frame()
  #isWaiting = false
  #isRestoring = false
  /** Undefined until there is something to write, and after a failure. */
  #file: FrameFile | undefined
  #next: FrameFile | undefined
  /** Fills the next file. */
  #cursor: SnapshotCursor | undefined
  #said: Said | undefined
  #hasFailed = false
  #isClosed = false
  /** Until another file is tried. */
  #looksLeft = 0

  constructor(options: JournalOptions) {
    this.#options = options
  }

  /**
   * Fills the cache, which has no entries, from its file. It stays empty when that cannot be read.
   */
  restore(cache: NamedCache): void {
    this.#isRestoring = true
    this.#attempt(() => {
      this.#file = FrameFile.open(this.#options.path, (frame) => replay(frame, cache))
    })
    this.#isRestoring = false
    if (this.#hasFailed) cache.engine.clear()
  }

  put(key: Span, value: Span, kind: Kind, expiryMs: number): void {
    if (this.#isTaking()) this.#frame.put(key, value, kind, expiryMs)
  }

  expire(key: Span, expiryMs: number): void {
    if (this.#isTaking()) this.#frame.expire(key, expiryMs)
  }

  delete(key: Span): void {
    if (this.#isTaking()) this.#frame.delete(key)
  }

  rename(key: Span, next: Span): void {
    if (this.#isTaking()) this.#frame.rename(key, next)
    if (this.#next !== undefined) this.#cursor?.renamed(next)
  }

  putItem(key: Span, item: Span, value: Span): void {
    if (this.#isTaking()) this.#frame.putItem(key, item, value)
  }

  deleteItem(key: Span, item: Span): void {
    if (this.#isTaking()) this.#frame.deleteItem(key, item)
  }

  clear(): void {
    this.#frame.clear()
    this.#said = undefined
    if (this.#file === undefined && this.#next === undefined) return
    this.#attempt(() => this.#deleteFiles())
    // The next file says at least which change was the last.
    this.#writeSoon()
  }

  rewrite(): void {
    const cache = this.#options.cache()
    if (cache === undefined || (this.#file === undefined && cache.engine.count === 0)) return
    // A file that began now would lack the entries from before.
    if (this.#file === undefined) this.#hasFailed = true
    const outdated = this.#next
    this.#next = undefined
    this.#attempt(() => outdated?.delete())
    this.#renew(cache)
  }

  /** Call it every second. */
  poll(): void {
    const cache = this.#options.cache()
    if (cache === undefined) return
    if (this.#file?.isDeleted) {
      // As the node does with all data of a blueprint.
      this.#file.close()
      this.#file = undefined
      cache.clear()
    }
    const most = FILE_BYTES_MIN + FILE_PER_CACHE * cache.engine.sizeBytes
    const isDue = this.#hasFailed ? --this.#looksLeft <= 0 : (this.#file?.sizeBytes ?? 0) > most
    if (isDue && this.#next === undefined) this.#renew(cache)
    if (this.#file === undefined) return
    this.write()
    if (this.#file?.needsSync) this.#file.sync().catch((cause) => this.#fail(cause))
  }

  /** Writes what is new. */
  write(): void {
    this.#isWaiting = false
    const cache = this.#options.cache()
    if (this.#isClosed || cache === undefined) return
    if (this.#frame.isEmpty && isSaid(this.#said, cache)) return
    const { settings, uses, epoch, number, isPartial } = cache
    if (this.#said?.settings !== settings || this.#said.uses !== uses) {
      this.#frame.about(aboutOf(cache))
    }
    this.#said = { settings, uses, epoch, number, isPartial }
    const frame = this.#frame.take(cache)
    this.#attempt(() => {
      if (!this.#hasFailed) this.#file ??= FrameFile.create(this.#options.path)
      this.#file?.append(frame)
      this.#next?.append(frame)
    })
  }

  /** Takes nothing more. What the file has survives a power cut then. */
  async close(): Promise<void> {
    this.write()
    this.#isClosed = true
    this.#next?.delete()
    this.#next = undefined
    await this.#file?.sync().catch((cause) => this.#fail(cause))
    this.#file?.close()
    this.#file = undefined
  }

  /** Deletes the file, and takes nothing more. */
  remove(): void {
    this.#isClosed = true
    this.#attempt(() => this.#deleteFiles())
  }

  #isTaking(): boolean {
    const hasPlace = !this.#hasFailed || this.#next !== undefined
    if (this.#isRestoring || this.#isClosed || !hasPlace) return false
    if (this.#frame.sizeBytes >= FRAME_BYTES) this.write()
    this.#writeSoon()
    return true
  }

  #writeSoon(): void {
    if (this.#isWaiting) return
    this.#isWaiting = true
    setImmediate(() => this.write())
  }

  /** Begins the file that takes the place of this one. */
  #renew(cache: NamedCache): void {
    this.#attempt(() => {
      this.#next = FrameFile.create(`${this.#options.path}${NEXT}`)
      this.#said = undefined
      this.#cursor = new SnapshotCursor(cache.engine)
      this.#fill(cache, this.#next, this.#cursor)
    })
  }

  /** Adds entries as they are now, some at a time. Later changes follow them. */
  #fill(cache: NamedCache, next: FrameFile, cursor: SnapshotCursor): void {
    if (this.#next !== next) return
    this.write()
    const frame = new Frame()
    let isGoingOn = true
    while (isGoingOn && frame.sizeBytes < FILL_BYTES) isGoingOn = cursor.next(frame)
    this.#attempt(() => {
      next.append(frame.take(cache))
      if (isGoingOn) setTimeout(() => this.#fill(cache, next, cursor), FILL_MS)
      else
        void next.sync().then(
          () => this.#replace(next),
          (cause) => this.#fail(cause),
        )
    })
  }

  #replace(next: FrameFile): void {
    this.write()
    if (this.#next !== next) return
    this.#attempt(() => {
      next.rename(this.#options.path)
      this.#file?.close()
      this.#file = next
      this.#next = undefined
      this.#hasFailed = false
    })
  }

  #attempt(work: () => void): void {
    try {
      work()
    } catch (cause) {
      this.#fail(cause as Error)
    }
  }

  /** The cache goes on in memory. A file that lacks changes would bring back what is gone. */
  #fail({ message }: Error): void {
    this.#options.warn(message)
    this.#hasFailed = true
    this.#looksLeft = RETRY_POLLS
    this.#attempt(() => this.#deleteFiles())
  }

  #deleteFiles(): void {
    const files = [this.#file, this.#next]
    this.#file = undefined
    this.#next = undefined
    for (const file of files) file?.delete()
  }
}

function isSaid(said: Said | undefined, cache: NamedCache): boolean {
  const names = ['settings', 'uses', 'epoch', 'number', 'isPartial'] as const
  return said !== undefined && names.every((name) => said[name] === cache[name])
}

/** Ends the name of a file that is not complete. */
export const NEXT = '.next'

/**
 * A small file is not worth the work; a large one may have twice the size of its cache, as with
 * Redis.
 */
const FILE_BYTES_MIN = 16 * 1_024 ** 2
const FILE_PER_CACHE = 2

/** Takes a millisecond, while requests wait. */
const FILL_BYTES = 1_024 ** 2
const FILL_MS = 5

/** A minute, in which somebody may make room on the disk. */
const RETRY_POLLS = 60
