/** A view into bytes that are owned elsewhere, so that a lookup copies nothing. */
export type Span = { readonly bytes: Uint8Array; readonly start: number; readonly end: number }

/** Handle of an entry, valid until `generation` changes. 0 means no entry. */
export type Entry = number

/** Handle of an entry's item, valid until the next change to any cache. 0 means no item. */
export type Item = number

/** The type of a value. The engine stores it without interpreting it. */
export type Kind = number

export type Bounds = {
  /** Eviction policy. With `none`, entries are removed only when they are deleted or expire. */
  readonly eviction: 'lru' | 'lfu' | 'none'
  /** Maximum number of entries. If undefined, only memory limits the number. */
  readonly entriesMax?: number | undefined
  readonly bytesMax?: number | undefined
}

export type Removal = 'evicted' | 'expired'

/** Whether items fit. `likely` means that there is enough memory, but it may be too fragmented. */
export type Capacity = 'certain' | 'likely' | 'none'

/** The number of entries that have an expiry time, and their average expiry time. */
export type Expiries = { readonly count: number; readonly averageMs: number }

export type Counts = {
  readonly hits: number
  readonly misses: number
  readonly evictions: number
  readonly expirations: number
}

/**
 * Stores the entries of one cache. `test/support/conformance/cache-engine.ts` tests every
 * implementation against this contract. Times are in milliseconds on the engine's clock. An expired
 * entry is never found.
 */
export interface Engine {
  readonly count: number
  /** Memory used by all entries, including their metadata. */
  readonly sizeBytes: number
  readonly counts: Counts
  readonly expiries: Expiries
  /**
   * True if the cache does not evict and has reached its limit. `put` still works, so that a
   * command in progress can finish.
   */
  readonly isFull: boolean
  /** The used share of the nearest limit that makes the cache full. 0 if the cache evicts. */
  readonly fillRatio: number
  /** Changes when entries are added or removed, in this cache or any other. */
  readonly generation: number
  /** Called just before an evicted or expired entry is removed. */
  removed: ((reason: Removal, entry: Entry) => void) | undefined
  /** Changes the bounds. Keeps the entries that still fit. */
  configure(bounds: Bounds): void
  /**
   * Returns the entry for `key` and marks it as used, or returns 0 if there is none. Only a read
   * counts as a hit or miss.
   */
  find(key: Span, isRead?: boolean): Entry
  /** Looks up an entry like `find`, without affecting statistics or the eviction order. */
  peek(key: Span): Entry
  kindOf(entry: Entry): Kind
  valueSizeOf(entry: Entry): number
  /** Returns the memory used by the entry, including its items and metadata. */
  sizeOf(entry: Entry): number
  /** Returns the entry's expiry time, or `NEVER`. */
  expiryOf(entry: Entry): number
  /** Returns a copy of the entry's key. */
  keyOf(entry: Entry): Uint8Array
  /** Copies the entry's value into `target` at offset `at`. */
  copyValue(entry: Entry, target: Uint8Array, at: number): void
  /** Reports whether a key and a value of these sizes are within the limits. */
  canHold(keySize: number, valueSize: number): boolean
  /**
   * Stores a value, replacing any existing entry, and evicts other entries if necessary. Returns
   * false and does not store it if the entry is too large for this cache, or there is no room.
   */
  put(key: Span, value: Span, kind: Kind, expiryMs: number): boolean
  /**
   * Returns the entry's number of items. An entry with an empty value can hold items: key-value
   * pairs that are sorted bytewise by key. An operation on one item takes about as long with
   * thousands of items as with ten.
   */
  itemCountOf(entry: Entry): number
  findItem(entry: Entry, key: Span): Item
  /** Returns the item at a zero-based index, or 0 if the index is out of range. */
  itemAt(entry: Entry, index: number): Item
  /** Returns the number of items with keys smaller than `key`, which need not exist. */
  placeOf(entry: Entry, key: Span): number
  /** Returns a copy of the item's key. */
  itemKeyOf(item: Item): Uint8Array
  /** Returns a copy of the item's value. */
  itemValueOf(item: Item): Uint8Array
  /**
   * Reports whether the existing or new entry for `key` can take `count` more items, whose keys and
   * values total `sizeBytes`.
   */
  roomFor(key: Span, count: number, sizeBytes: number): Capacity
  /** Reports whether `roomFor` returns anything but `none`. */
  hasRoomFor(key: Span, count: number, sizeBytes: number): boolean
  /**
   * Stores an item, replacing any item with the same key, and evicts other entries if necessary.
   * Returns false and changes nothing if there is still no room.
   */
  putItem(entry: Entry, key: Span, value: Span): boolean
  /** Deletes an item, and reports whether it existed. */
  deleteItem(entry: Entry, key: Span): boolean
  expire(entry: Entry, expiryMs: number): void
  /**
   * Moves the entry to `key`, replacing any entry there. Returns false and does not move it if the
   * result is too large, or there is no room. The time is independent of the number of items.
   */
  rename(entry: Entry, key: Span): boolean
  delete(entry: Entry): void
  /** Removes all entries in constant time. */
  clear(): void
  /**
   * Visits some entries and returns the next cursor. A scan starts with cursor 0, and is complete
   * when 0 is returned. An entry that exists throughout the scan is visited exactly once,
   * regardless of other changes.
   */
  scan(cursor: number, visit: (entry: Entry) => void): number
}

/**
 * Stores an entry copied from another cache. If it does not fit, deletes the key, so that no stale
 * value remains.
 */
export function copyInto(
  engine: Engine,
  key: Span,
  value: Span,
  kind: Kind,
  expiryMs: number,
): void {
  if (!engine.put(key, value, kind, expiryMs)) deleteFrom(engine, key)
}

/**
 * Stores an item copied from another cache. Deletes the entry if the item does not fit, and does
 * nothing if the entry does not exist.
 */
export function copyItemInto(engine: Engine, key: Span, item: Span, value: Span): void {
  const entry = engine.peek(key)
  if (entry !== 0 && !engine.putItem(entry, item, value)) engine.delete(entry)
}

export function deleteItemFrom(engine: Engine, key: Span, item: Span): void {
  const entry = engine.peek(key)
  if (entry !== 0) engine.deleteItem(entry, item)
}

/**
 * Repeats a rename from another cache. If the entry is missing or cannot be renamed, deletes
 * `newKey`, so that no stale value remains.
 */
export function renameIn(engine: Engine, key: Span, newKey: Span): void {
  const entry = engine.peek(key)
  if (entry === 0 || !engine.rename(entry, newKey)) deleteFrom(engine, newKey)
}

/** Deletes the entry for `key`, if there is one. */
export function deleteFrom(engine: Engine, key: Span): void {
  const entry = engine.peek(key)
  if (entry !== 0) engine.delete(entry)
}

/** Expiry time of an entry that never expires. */
export const NEVER = 0

export function spanOf(bytes: Uint8Array): Span {
  return { bytes, start: 0, end: bytes.length }
}

export function withoutFirstByte({ bytes, start, end }: Span): Span {
  return { bytes, start: start + 1, end }
}
