import { bytesOfText, textOfBytes } from './byte-text.ts'
import type { Changes } from './changes.ts'
import { type Claim, Claims } from './claims.ts'
import { type Entry, type Kind, NEVER, type Removal, type Span, spanOf } from './engine.ts'
import type { JournaledCache } from './persistent/index.ts'
import type { CacheSettings, CacheUse } from './settings.ts'
import { LimitError, type UndoLog } from './undo-log.ts'

/**
 * Notified when a watched key is written, deleted or removed by `clear`. It is not notified when
 * the key expires or is evicted.
 */
export type Watcher = { touched(): void }

/** A key event, named as in Redis keyspace notifications. */
export type KeyEvent =
  | Removal
  | 'del'
  | 'expire'
  | 'persist'
  | 'rename_from'
  | 'rename_to'
  | 'move_from'
  | 'move_to'
  | 'copy_to'

/** Publishes key events to their subscribers. */
export type KeyEvents = {
  hasSubscribers(cache: string, event: KeyEvent): boolean
  publish(cache: string, event: KeyEvent, key: Span): void
}

/** State that all caches of a process share. */
export type SharedCacheState = { readonly events: KeyEvents; readonly undo: UndoLog }

/**
 * A cache with a name. Writes by clients go through this class. Reads, and the changes that are
 * replayed from a journal or received as a replica, go directly to its engine.
 */
export class NamedCache {
  readonly name: string
  settings: CacheSettings
  readonly engine: JournaledCache
  /** The slice versions that have opened this cache. */
  uses: readonly CacheUse[] = []
  readonly claims = new Claims()
  /** If true, the reply to the current request waits until all replicas have its changes. */
  waitsForAllReplicas = false
  /** Sends the cache's changes to other processes. */
  changes: Changes | undefined
  /** Position of the last applied change: its epoch, and its sequence number within that epoch. */
  epoch = 0
  number = 0
  /** True for a replica that does not yet have all entries up to that change. */
  isPartial = false
  /** Number of entries and changes received as a replica. */
  copiedCount = 0
  /** Called when the replica becomes complete. */
  onCopied: (() => void) | undefined
  /** The only connection from which a replica accepts changes: the last one to start a copy. */
  leader: { readonly receivedBytes: () => number } | undefined
  readonly #shared: SharedCacheState
  readonly #undo: UndoLog
  readonly #watchers = new Map<string, Set<Watcher>>()

  constructor(
    name: string,
    settings: CacheSettings,
    engine: JournaledCache,
    shared: SharedCacheState,
  ) {
    this.name = name
    this.settings = settings
    this.engine = engine
    this.#shared = shared
    this.#undo = shared.undo
    engine.removed = this.#removed
  }

  /** Stores an entry. Returns false if it is too large for this cache, or there is no room. */
  put(key: Span, value: Span, kind: Kind, expiryMs: number): boolean {
    const undo = this.#undo
    if (undo.isRecording) undo.saveEntry(this, key)
    const { evictionCount } = undo
    if (!this.engine.put(key, value, kind, expiryMs)) return false
    // An undo must free this entry's memory before it restores the evicted entries.
    if (undo.evictionCount !== evictionCount) undo.saveAbsence(this, key)
    // A small cache may already have evicted the new entry. `#removed` has then sent a deletion.
    if (this.changes !== undefined && this.engine.peek(key) !== 0) {
      this.changes.put(key, value, kind, expiryMs)
    }
    this.touch(key)
    return true
  }

  expire(key: Span, entry: Entry, expiryMs: number): void {
    if (this.#undo.isRecording) this.#undo.saveExpiry(this, key, entry)
    this.engine.expire(entry, expiryMs)
    this.changes?.expire(key, expiryMs)
    this.notify(expiryMs === NEVER ? 'persist' : 'expire', key)
    this.touch(key)
  }

  delete(key: Span, entry: Entry): void {
    this.remove(key, entry)
    this.notify('del', key)
  }

  /** Deletes an entry without publishing `del`. Used when the entry is moved or replaced. */
  remove(key: Span, entry: Entry): void {
    if (this.#undo.isRecording) this.#undo.saveEntry(this, key)
    this.engine.delete(entry)
    this.changes?.delete(key)
    this.touch(key)
  }

  /** Renames an entry. Returns false if the renamed entry is too large, or there is no room. */
  rename(key: Span, entry: Entry, newKey: Span): boolean {
    if (this.engine.peek(newKey) === entry) return true
    const undo = this.#undo
    if (undo.isRecording) undo.saveEntry(this, newKey)
    if (!this.engine.rename(entry, newKey)) return false
    if (undo.isRecording) undo.saveRename(this, key, newKey)
    this.changes?.rename(key, newKey)
    this.notify('rename_from', key)
    this.notify('rename_to', newKey)
    this.touch(key)
    this.touch(newKey)
    return true
  }

  /**
   * Stores an item. The caller must first check the engine's `roomFor`, and record an undo log
   * unless the result is `certain`. If there is no room, this throws a `LimitError` while an undo
   * log is being recorded; otherwise it deletes the entire entry and returns false. The caller must
   * call `touch` once after changing items.
   */
  putItem(key: Span, entry: Entry, item: Span, value: Span): boolean {
    const undo = this.#undo
    if (undo.isRecording) undo.saveItem(this, key, entry, item)
    const { evictionCount } = undo
    if (!this.engine.putItem(entry, item, value)) {
      this.failForMemory()
      this.delete(key, entry)
      return false
    }
    if (undo.evictionCount !== evictionCount) undo.saveAbsence(this, key, item)
    this.changes?.putItem(key, item, value)
    return true
  }

  /** Throws an out-of-memory `LimitError` if the current request can be undone. */
  failForMemory(): void {
    if (!this.#undo.isRecording) return
    throw new LimitError(`OOM the cache '${this.name}' is out of memory`)
  }

  deleteItem(key: Span, entry: Entry, item: Span): boolean {
    if (this.#undo.isRecording) this.#undo.saveItem(this, key, entry, item)
    if (!this.engine.deleteItem(entry, item)) return false
    this.changes?.deleteItem(key, item)
    return true
  }

  clear(): void {
    if (this.#undo.isRecording) this.#undo.saveAll(this)
    const watched = [...this.#watchers.keys()].map(keyFromString)
    const cleared = watched.filter((key) => this.engine.peek(key) !== 0)
    this.engine.clear()
    this.changes?.clear()
    for (const key of cleared) this.touch(key)
  }

  /** Publishes a key event to its subscribers. */
  notify(event: KeyEvent, key: Span): void {
    const { events } = this.#shared
    if (events.hasSubscribers(this.name, event)) events.publish(this.name, event, key)
  }

  /**
   * Sets a client's claim to load a key's value. The reply waits until all replicas have the claim,
   * so that it survives a failover.
   */
  claim(claim: Claim, nowMs: number): void {
    this.claims.set(claim, nowMs)
    this.changes?.claim(claim)
    this.waitsForAllReplicas = this.changes !== undefined
  }

  /** Returns the default expiry time for an entry that is written at `nowMs`. */
  expiryFrom(nowMs: number): number {
    const { defaultTtlMs } = this.settings
    return defaultTtlMs === undefined ? NEVER : nowMs + defaultTtlMs
  }

  /** Watches a key until the returned function is called. */
  watch(key: Span, watcher: Watcher): () => void {
    const name = keyToString(key)
    const watchers = this.#watchers.get(name) ?? new Set()
    watchers.add(watcher)
    this.#watchers.set(name, watchers)
    return () => {
      watchers.delete(watcher)
      if (watchers.size === 0 && this.#watchers.get(name) === watchers) this.#watchers.delete(name)
    }
  }

  /** Notifies the key's watchers of a change. */
  touch(key: Span): void {
    if (this.#watchers.size === 0) return
    for (const watcher of this.#watchers.get(keyToString(key)) ?? []) watcher.touched()
  }

  readonly #removed = (reason: Removal, entry: Entry): void => {
    const isUndoable = this.#undo.isRecording && reason === 'evicted'
    const isKeyNeeded = isUndoable || this.#shared.events.hasSubscribers(this.name, reason)
    if (this.changes === undefined && !isKeyNeeded) return
    const key = spanOf(this.engine.keyOf(entry))
    if (isUndoable) this.#undo.saveEvicted(this, key, entry)
    this.changes?.delete(key)
    this.notify(reason, key)
  }
}

/** Returns a key as a binary string with one character per byte. */
function keyToString({ bytes, start, end }: Span): string {
  return textOfBytes(bytes, start, end)
}

function keyFromString(name: string): Span {
  return spanOf(bytesOfText(name))
}
