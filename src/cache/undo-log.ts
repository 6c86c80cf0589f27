import { type Engine, type Entry, type Kind, type Span, spanOf } from './engine.ts'

/** The write operations that the undo log uses to restore a cache. */
type Undoable = {
  readonly engine: Engine
  put(key: Span, value: Span, kind: Kind, expiryMs: number): boolean
  putItem(key: Span, entry: Entry, item: Span, value: Span): boolean
  deleteItem(key: Span, entry: Entry, item: Span): boolean
  expire(key: Span, entry: Entry, expiryMs: number): void
  rename(key: Span, entry: Entry, newKey: Span): boolean
  remove(key: Span, entry: Entry): void
}

/**
 * Thrown when a change would exceed a limit. The message is sent to the client as the error reply.
 */
export class LimitError extends Error {
  override readonly name = 'LimitError'
}

/**
 * Records the data that a script or command overwrites, deletes or evicts in any cache, so that the
 * changes can be rolled back. Each record is a key, an item, a value and a trailer with their
 * sizes, which lets the log be read backwards.
 */
export class UndoLog {
  isRecording = false
  /** Total number of entries evicted while recording. */
  evictionCount = 0
  readonly #caches: Undoable[] = []
  /** The first chunk is reused, so that a short script allocates no buffer for the log. */
  readonly #firstChunk = new Chunk(CHUNK_BYTES)
  readonly #chunks = [this.#firstChunk]
  #sizeBytes = 0

  begin(): void {
    this.isRecording = true
  }

  /** Keeps the changes and clears the log. */
  commit(): void {
    this.isRecording = false
    this.#caches.length = 0
    this.#chunks.length = 1
    this.#firstChunk.size = 0
    this.#sizeBytes = 0
  }

  /** Applies the inverse changes, which are replicated and persisted like any other changes. */
  rollBack(): void {
    this.isRecording = false
    for (const chunk of this.#chunks.toReversed()) {
      while (chunk.size > 0) this.#restoreLast(chunk)
    }
    this.commit()
  }

  /** Saves an entry before it is replaced or deleted. Throws a `LimitError` if the log is full. */
  saveEntry(cache: Undoable, key: Span): void {
    const entry = cache.engine.peek(key)
    this.#checkCapacity(entry === 0 ? 0 : cache.engine.sizeOf(entry))
    if (entry === 0) this.saveAbsence(cache, key)
    else this.#saveWithItems(cache, key, entry)
  }

  /** Saves an item before it is written or deleted. Throws a `LimitError` if the log is full. */
  saveItem(cache: Undoable, key: Span, entry: Entry, item: Span): void {
    const { engine } = cache
    this.#checkCapacity(0)
    const found = engine.findItem(entry, item)
    if (found === 0) this.saveAbsence(cache, key, item)
    else this.#appendRecord(ITEM, cache, key, item, spanOf(engine.itemValueOf(found)))
  }

  /** Saves an entry's expiry before it changes. Throws a `LimitError` if the log is full. */
  saveExpiry(cache: Undoable, key: Span, entry: Entry): void {
    this.#checkCapacity(0)
    this.#appendRecord(EXPIRY, cache, key, EMPTY, EMPTY, 0, cache.engine.expiryOf(entry))
  }

  /** Saves all entries before a cache is cleared. Throws a `LimitError` if the log is full. */
  saveAll(cache: Undoable): void {
    const { engine } = cache
    this.#checkCapacity(engine.sizeBytes)
    let cursor = 0
    do {
      cursor = engine.scan(cursor, (entry) =>
        this.#saveWithItems(cache, spanOf(engine.keyOf(entry)), entry),
      )
    } while (cursor !== 0)
  }

  /**
   * Saves an entry before it is evicted. If the log is full, a rollback does not restore the entry.
   */
  saveEvicted(cache: Undoable, key: Span, entry: Entry): void {
    this.evictionCount++
    const hasRoom = this.#sizeBytes + cache.engine.sizeOf(entry) <= BYTES_MAX
    if (hasRoom) this.#saveWithItems(cache, key, entry)
  }

  /** Records that an entry or item did not exist, so that a rollback deletes it. */
  saveAbsence(cache: Undoable, key: Span, item?: Span): void {
    this.#appendRecord(item === undefined ? NO_ENTRY : NO_ITEM, cache, key, item ?? EMPTY, EMPTY)
  }

  /** Records that an entry was renamed from `key` to `newKey`. */
  saveRename(cache: Undoable, key: Span, newKey: Span): void {
    this.#appendRecord(RENAMED, cache, newKey, key, EMPTY)
  }

  #checkCapacity(sizeBytes: number): void {
    if (this.#sizeBytes + sizeBytes <= BYTES_MAX) return
    const limit = `${BYTES_MAX / 1_024 ** 2} MB`
    throw new LimitError(
      `OOM the request would overwrite, delete or evict too much data: the limit is ${limit} per request`,
    )
  }

  /** Saves an entry with its items. The entry comes last, so that a rollback restores it first. */
  #saveWithItems(cache: Undoable, key: Span, entry: Entry): void {
    const { engine } = cache
    for (let index = engine.itemCountOf(entry) - 1; index >= 0; index--) {
      const item = engine.itemAt(entry, index)
      this.#appendRecord(
        ITEM,
        cache,
        key,
        spanOf(engine.itemKeyOf(item)),
        spanOf(engine.itemValueOf(item)),
      )
    }
    const value = new Uint8Array(engine.valueSizeOf(entry))
    engine.copyValue(entry, value, 0)
    const kind = engine.kindOf(entry)
    const expiryMs = engine.expiryOf(entry)
    this.#appendRecord(ENTRY, cache, key, EMPTY, spanOf(value), kind, expiryMs)
  }

  #appendRecord(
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
    const type = view.getUint8(at + TYPE)
    const expiryMs = view.getFloat64(at + EXPIRY_MS)
    if (type === ENTRY) {
      const isRestored = cache.put(key, value, view.getUint8(at + KIND), expiryMs)
      if (isRestored) return
    }
    const entry = cache.engine.peek(key)
    if (entry === 0) return
    if (type === ITEM) cache.putItem(key, entry, item, value)
    else if (type === NO_ITEM) cache.deleteItem(key, entry, item)
    else if (type === EXPIRY) cache.expire(key, entry, expiryMs)
    else if (type === RENAMED) cache.rename(key, entry, item)
    // The record is a `NO_ENTRY`, or an `ENTRY` whose old value could not be put back.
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
    if (end - start > LOOP_COPY_BYTES_MAX) {
      this.bytes.set(bytes.subarray(start, end), this.size)
    } else {
      for (let at = start; at < end; at++) this.bytes[this.size + at - start] = bytes[at] ?? 0
    }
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

const EMPTY = spanOf(new Uint8Array(0))

/** Record types. A `RENAMED` record stores the old key in the item field. */
const ENTRY = 0
const NO_ENTRY = 1
const ITEM = 2
const NO_ITEM = 3
const EXPIRY = 4
const RENAMED = 5

/** Byte offsets of the trailer fields. */
const TYPE = 0
const KIND = 1
const CACHE = 2
const KEY_SIZE = 4
const ITEM_SIZE = 8
const VALUE_SIZE = 12
const EXPIRY_MS = 16
const TRAILER_BYTES = 24

const CHUNK_BYTES = 256 * 1_024
/** Size up to which a loop copies faster than `set` with a subarray. */
const LOOP_COPY_BYTES_MAX = 64
/** Size limit of the log: the largest collection that fits into the default cache memory. */
const BYTES_MAX = 128 * 1_024 ** 2
