/** A view of bytes that another owner holds, so that a look-up copies nothing. */
export type Span = { readonly bytes: Uint8Array; readonly start: number; readonly end: number }

/** Names an entry while `generation` stays the same. 0 is none. */
export type Entry = number

/** Names an item of an entry until the next change of any cache. 0 is none. */
export type Item = number

/** The type of a value. The engine stores it without interpreting it. */
export type Kind = number

export type Bounds = {
  /** `none`: entries only go when they are deleted or expire. */
  readonly eviction: 'lru' | 'lfu' | 'none'
  /** Undefined: as many as there is memory for. */
  readonly entriesMax?: number | undefined
  readonly bytesMax?: number | undefined
}

export type Removal = 'evicted' | 'expired'

/** Whether items fit. `likely`: there is enough memory, but it may lie in gaps too small to use. */
export type Capacity = 'certain' | 'likely' | 'none'

/** The entries that expire: how many, and when on average. */
export type Expiries = { readonly count: number; readonly averageMs: number }

export type Counts = {
  readonly hits: number
  readonly misses: number
  readonly evictions: number
  readonly expirations: number
}

/**
 * The entries of one cache. `test/support/conformance/cache-engine.ts` holds every implementation to this
 * text. Times are milliseconds of the engine's clock; an entry that has expired is never found.
 */
export interface Engine {
  readonly count: number
  /** The memory for all entries, with everything kept about them. */
  readonly sizeBytes: number
  readonly counts: Counts
  readonly expiries: Expiries
  /**
   * The cache evicts nothing and has reached its limit. `put` still works, so that a command under
   * way can finish.
   */
  readonly isFull: boolean
  /** Changes when entries have come or gone, in this or other caches. */
  readonly generation: number
  /** Called with an entry that was evicted or has expired, just before it is gone. */
  removed: ((why: Removal, entry: Entry) => void) | undefined
  /** Takes other bounds. The entries stay, as far as they fit. */
  configure(bounds: Bounds): void
  /** The entry under `key`, which counts as used; 0 without one. */
  find(key: Span): Entry
  /** The same, and nobody notices. */
  peek(key: Span): Entry
  kindOf(entry: Entry): Kind
  valueSizeOf(entry: Entry): number
  /** The memory that it takes, with its items and everything kept about them. */
  sizeOf(entry: Entry): number
  /** `NEVER` when it does not expire. */
  expiryOf(entry: Entry): number
  /** Copies the key. */
  keyOf(entry: Entry): Uint8Array
  /** Copies the value to `target` from `at` on. */
  copyValue(entry: Entry, target: Uint8Array, at: number): void
  /** Whether a key and a value of these sizes are within the limits. */
  canHold(keySize: number, valueSize: number): boolean
  /**
   * Stores the value in place of any other, and evicts others when there is no room. False when the
   * cache cannot hold an entry of this size: then nothing has changed.
   */
  put(key: Span, value: Span, kind: Kind, expiryMs: number): boolean
  /**
   * An entry with an empty value can have items instead: keys and values, in the order of the keys'
   * bytes. All that is done with one item takes as long for thousands as for ten.
   */
  itemCountOf(entry: Entry): number
  findItem(entry: Entry, key: Span): Item
  /** The item after so many others; 0 when there are fewer. */
  itemAt(entry: Entry, place: number): Item
  /** How many items have smaller keys, whether there is one under this key or not. */
  placeOf(entry: Entry, key: Span): number
  /** Copies the key. */
  itemKeyOf(item: Item): Uint8Array
  /** Copies the value. */
  itemValueOf(item: Item): Uint8Array
  /**
   * Whether the entry under this key, or a new one, may have `count` items more with so many bytes
   * of keys and values in all.
   */
  roomFor(key: Span, count: number, sizeBytes: number): Capacity
  /** Whether that is not `none`. */
  hasRoomFor(key: Span, count: number, sizeBytes: number): boolean
  /**
   * Stores the item in place of any other, and evicts other entries when there is no room. False
   * when that does not help: then nothing has changed.
   */
  putItem(entry: Entry, key: Span, value: Span): boolean
  /** Whether there was one. */
  deleteItem(entry: Entry, key: Span): boolean
  expire(entry: Entry, expiryMs: number): void
  /**
   * Gives the entry another key, under which nothing else is left. False, with nothing changed,
   * when it is too large. Takes as long with a million items as with one.
   */
  rename(entry: Entry, key: Span): boolean
  delete(entry: Entry): void
  /** Takes as long for a million entries as for one. */
  clear(): void
  /**
   * Visits some entries, and returns the cursor for the next ones; 0 at the end. Starts with 0. An
   * entry that is there all the time is visited once, whatever else comes and goes.
   */
  scan(cursor: number, visit: (entry: Entry) => void): number
}

/**
 * Stores what another cache has: where there is too little memory for it, nothing is left under the
 * key.
 */
export function copyInto(engine: Engine, ...[key, ...change]: Parameters<Engine['put']>): void {
  if (!engine.put(key, ...change)) deleteFrom(engine, key)
}

/** The same for an item. An entry that this cache does not have gets none. */
export function copyItemInto(engine: Engine, key: Span, item: Span, value: Span): void {
  const entry = engine.peek(key)
  if (entry !== 0 && !engine.putItem(entry, item, value)) engine.delete(entry)
}

export function deleteItemFrom(engine: Engine, key: Span, item: Span): void {
  const entry = engine.peek(key)
  if (entry !== 0) engine.deleteItem(entry, item)
}

export function renameIn(engine: Engine, key: Span, next: Span): void {
  const entry = engine.peek(key)
  if (entry === 0 || !engine.rename(entry, next)) deleteFrom(engine, next)
}

/** Deletes what is under the key, if there is something. */
export function deleteFrom(engine: Engine, key: Span): void {
  const entry = engine.peek(key)
  if (entry !== 0) engine.delete(entry)
}

/** The time at which an entry without an expiry expires. */
export const NEVER = 0

export function spanOf(bytes: Uint8Array): Span {
  return { bytes, start: 0, end: bytes.length }
}
