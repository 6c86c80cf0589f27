import { type Engine, type Entry, type Kind, type Span, spanOf } from './engine.ts'

/** The writes of a cache through which the log restores it. */
type Undoable = {
  readonly engine: Engine
  put(key: Span, value: Span, kind: Kind, expiryMs: number): boolean
  putItem(key: Span, entry: Entry, item: Span, value: Span): boolean
  deleteItem(key: Span, entry: Entry, item: Span): boolean
  expire(key: Span, entry: Entry, expiryMs: number): void
  rename(key: Span, entry: Entry, next: Span): boolean
  remove(key: Span, entry: Entry): void
}

/** A change cannot be made within a limit. The message is the error for the client. */
export class LimitError extends Error {
  override readonly name = 'LimitError'
}

/**
 * What a script or command has overwritten, deleted or evicted, in any cache, so that it can be
 * undone. A record is a key, an item, a value and a trailer with their sizes: it is read backwards.
 */
export class UndoLog {
  isRecording = false
  /** Grows with each entry that is evicted while it records. */
  evictionCount = 0
  readonly #caches: Undoable[] = []
  /** The first one is used again, so that a short script allocates nothing. */
  readonly #first = new Chunk(CHUNK_BYTES)
  readonly #chunks = [this.#first]
  #sizeBytes = 0

  begin(): void {
    this.isRecording = true
  }

  /** Keeps the changes. */
  commit(): void {
    this.isRecording = false
    this.#caches.length = 0
    this.#chunks.length = 1
    this.#first.size = 0
    this.#sizeBytes = 0
  }

  /** Makes the opposite changes, which replicas and files get like any others. */
  rollBack(): void {
    this.isRecording = false
    for (const chunk of this.#chunks.toReversed()) {
      while (chunk.size > 0) this.#restoreLast(chunk)
    }
    this.commit()
  }

  /** Before the entry under a key is replaced or deleted. Throws a `LimitError` when it is full. */
  saveEntry(cache: Undoable, key: Span): void {
    const entry = cache.engine.peek(key)
    this.#reserve(entry === 0 ? 0 : cache.engine.sizeOf(entry))
    if (entry === 0) this.saveAbsence(cache, key)
    else this.#copy(cache, key, entry)
  }

  /** Before an item is written or deleted. Throws like `saveEntry`. */
  saveItem(cache: Undoable, key: Span, entry: Entry, item: Span): void {
    const { engine } = cache
    this.#reserve(0)
    const found = engine.findItem(entry, item)
    if (found === 0) this.saveAbsence(cache, key, item)
    else this.#add(ITEM, cache, key, item, spanOf(engine.itemValueOf(found)))
  }

  /** Before the expiry of an entry changes. Throws like `saveEntry`. */
  saveExpiry(cache: Undoable, key: Span, entry: Entry): void {
    this.#reserve(0)
    this.#add(EXPIRY, cache, key, NOTHING, NOTHING, 0, cache.engine.expiryOf(entry))
  }

  /** Before a cache is cleared. Throws like `saveEntry`. */
  saveAll(cache: Undoable): void {
    const { engine } = cache
    this.#reserve(engine.sizeBytes)
    let cursor = 0
    do {
      cursor = engine.scan(cursor, (entry) => this.#copy(cache, spanOf(engine.keyOf(entry)), entry))
    } while (cursor !== 0)
  }

  /** Before an entry is evicted. One for which there is no room stays evicted. */
  saveEvicted(cache: Undoable, key: Span, entry: Entry): void {
    this.evictionCount++
    if (this.#sizeBytes + cache.engine.sizeOf(entry) <= BYTES_MAX) this.#copy(cache, key, entry)
  }

  /** Undoing deletes the entry, or only its item. */
  saveAbsence(cache: Undoable, key: Span, item?: Span): void {
    this.#add(item === undefined ? NO_ENTRY : NO_ITEM, cache, key, item ?? NOTHING, NOTHING)
  }

  /** After an entry has got another key. */
  saveRename(cache: Undoable, key: Span, next: Span): void {
    this.#add(RENAMED, cache, next, key, NOTHING)
  }

  #reserve(sizeBytes: number): void {
    if (this.#sizeBytes + sizeBytes <= BYTES_MAX) return
    const most = `${BYTES_MAX / 1_024 ** 2} MB`
    throw new LimitError(
      `OOM the request would overwrite, delete or evict too much data: the limit is ${most} per request`,
    )
  }

  #copy(cache: Undoable, key: Span, entry: Entry): void {
    const { engine } = cache
    for (let place = engine.itemCountOf(entry) - 1; place >= 0; place--) {
      const item = engine.itemAt(entry, place)
      this.#add(ITEM, cache, key, spanOf(engine.itemKeyOf(item)), spanOf(engine.itemValueOf(item)))
    }
    const value = new Uint8Array(engine.valueSizeOf(entry))
    engine.copyValue(entry, value, 0)
    const [kind, expiryMs] = [engine.kindOf(entry), engine.expiryOf(entry)]
    this.#add(ENTRY, cache, key, NOTHING, spanOf(value), kind, expiryMs)
  }

  #add(
    type: number,
    cache: Undoable,
    key: Span,
    item: Span,
    value: Span,
    kind = 0,
    expiryMs = 0,
  ): void {
    const size = sizeOf(key) + sizeOf(item) + sizeOf(value) + TRAILER_BYTES
    let chunk = this.#chunks.at(-1) as Chunk
    if (chunk.size + size > chunk.bytes.length) {
      chunk = new Chunk(Math.max(size, CHUNK_BYTES))
      this.#chunks.push(chunk)
    }
    if (!this.#caches.includes(cache)) this.#caches.push(cache)
    chunk.append(key)
    chunk.append(item)
    chunk.append(value)
    const { view, size: at } = chunk
    view.setUint8(at + TYPE, type)
    view.setUint8(at + KIND, kind)
    view.setUint16(at + CACHE, this.#caches.indexOf(cache))
    view.setUint32(at + KEY_SIZE, sizeOf(key))
    view.setUint32(at + ITEM_SIZE, sizeOf(item))
    view.setUint32(at + VALUE_SIZE, sizeOf(value))
    view.setFloat64(at + EXPIRY_MS, expiryMs)
    chunk.size += TRAILER_BYTES
    this.#sizeBytes += size
  }

  #restoreLast(chunk: Chunk): void {
    const { view } = chunk
    chunk.size -= TRAILER_BYTES
    const at = chunk.size
    const value = chunk.takeLast(view.getUint32(at + VALUE_SIZE))
    const item = chunk.takeLast(view.getUint32(at + ITEM_SIZE))
    const key = chunk.takeLast(view.getUint32(at + KEY_SIZE))
    const cache = this.#caches[view.getUint16(at + CACHE)] as Undoable
    const [type, expiryMs] = [view.getUint8(at + TYPE), view.getFloat64(at + EXPIRY_MS)]
    if (type === ENTRY && cache.put(key, value, view.getUint8(at + KIND), expiryMs)) return
    const entry = cache.engine.peek(key)
    if (entry === 0) return
    if (type === ITEM) cache.putItem(key, entry, item, value)
    else if (type === NO_ITEM) cache.deleteItem(key, entry, item)
    else if (type === EXPIRY) cache.expire(key, entry, expiryMs)
    else if (type === RENAMED) cache.rename(key, entry, item)
    else cache.remove(key, entry)
  }
}

class Chunk {
  readonly bytes: Uint8Array
  readonly view: DataView
  size = 0

  constructor(capacity: number) {
    this.bytes = new Uint8Array(capacity)
    this.view = new DataView(this.bytes.buffer)
  }

  append({ bytes, start, end }: Span): void {
    if (end - start > FEW_BYTES) this.bytes.set(bytes.subarray(start, end), this.size)
    else for (let at = start; at < end; at++) this.bytes[this.size + at - start] = bytes[at] ?? 0
    this.size += end - start
  }

  takeLast(size: number): Span {
    this.size -= size
    return { bytes: this.bytes, start: this.size, end: this.size + size }
  }
}

function sizeOf({ start, end }: Span): number {
  return end - start
}

const NOTHING = spanOf(new Uint8Array(0))

/** What a record restores. `RENAMED` has the old key in the place of an item. */
const ENTRY = 0
const NO_ENTRY = 1
const ITEM = 2
const NO_ITEM = 3
const EXPIRY = 4
const RENAMED = 5

/** Places in a trailer. */
const TYPE = 0
const KIND = 1
const CACHE = 2
const KEY_SIZE = 4
const ITEM_SIZE = 8
const VALUE_SIZE = 12
const EXPIRY_MS = 16
const TRAILER_BYTES = 24

const CHUNK_BYTES = 256 * 1_024
/** From here on copying with a view of the memory is faster. */
const FEW_BYTES = 64
/** The largest collection that fits into the memory that caches have by default. */
const BYTES_MAX = 128 * 1_024 ** 2
