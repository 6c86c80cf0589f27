import { bytesOfText, textOfBytes } from './byte-text.ts'
import type { Changes } from './changes.ts'
import { type Claim, Claims } from './claims.ts'
import { type Entry, type Kind, NEVER, type Removal, type Span } from './engine.ts'
import type { JournaledCache } from './persistent/index.ts'
import type { CacheSettings, CacheUse } from './settings.ts'
import { LimitError, type UndoLog } from './undo-log.ts'

/**
 * Hears when a key that it watches is written or deleted, or cleared away with all others, not when
 * it expires or is evicted.
 */
export type Watcher = { touched(): void }

/** What has happened to a key, as the keyspace notifications of Redis call it. */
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

/** Publishes events of keys, if anybody has subscribed to them. */
export type KeyEvents = {
  isHeard(cache: string, event: KeyEvent): boolean
  publish(cache: string, event: KeyEvent, key: Span): void
}

/** What all caches of a process have in common. */
export type Shared = { readonly events: KeyEvents; readonly undo: UndoLog }

/** A cache with its name. Every change goes through here, reads go to its engine. */
export class NamedCache {
  readonly name: string
  settings: CacheSettings
  readonly engine: JournaledCache
  /** The versions of slices that have opened it. */
  uses: readonly CacheUse[] = []
  readonly claims = new Claims()
  /** The reply to the current request leaves when all replicas have what it has changed. */
  isUrgent = false
  /** Takes its changes to other processes. */
  changes: Changes | undefined
  /** The last change that it has: the epoch in which it was made, and its number in it. */
  epoch = 0
  number = 0
  /** The cache is a replica that does not have all entries up to that change yet. */
  isPartial = false
  /** How many entries and changes it has taken as a copy. */
  copiedCount = 0
  /** Called when it has become a complete copy. */
  onCopied: (() => void) | undefined
  /** As a copy it takes changes from this connection alone: the one that has begun last. */
  leader: object | undefined
  readonly #shared: Shared
  readonly #undo: UndoLog
  readonly #watchers = new Map<string, Set<Watcher>>()

  constructor(name: string, settings: CacheSettings, engine: JournaledCache, shared: Shared) {
    this.name = name
    this.settings = settings
    this.engine = engine
    this.#shared = shared
    this.#undo = shared.undo
    engine.removed = this.#removed
  }

  /** False when the entry is too large for this cache. */
  put(key: Span, value: Span, kind: Kind, expiryMs: number): boolean {
    const undo = this.#undo
    if (undo.isRecording) undo.saveEntry(this, key)
    const { evictionCount } = undo
    if (!this.engine.put(key, value, kind, expiryMs)) return false
    // Undoing has to make room before it brings back what was evicted.
    if (undo.evictionCount !== evictionCount) undo.saveAbsence(this, key)
    // In a small cache the entry may have been evicted already, and that was reported.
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

  /** Deletes without the event `del`, for an entry that is moved or replaced. */
  remove(key: Span, entry: Entry): void {
    if (this.#undo.isRecording) this.#undo.saveEntry(this, key)
    this.engine.delete(entry)
    this.changes?.delete(key)
    this.touch(key)
  }

  /** False when the key is too long. */
  rename(key: Span, entry: Entry, next: Span): boolean {
    if (this.engine.peek(next) === entry) return true
    const undo = this.#undo
    if (undo.isRecording) undo.saveEntry(this, next)
    if (!this.engine.rename(entry, next)) return false
    if (undo.isRecording) undo.saveRename(this, key, next)
    this.changes?.rename(key, next)
    this.notify('rename_from', key)
    this.notify('rename_to', next)
    this.touch(key)
    this.touch(next)
    return true
  }

  /**
   * Ask the engine before whether there is room, and record for undoing unless that is certain:
   * without room it throws a `LimitError` then. Otherwise the whole entry is gone, and it is false.
   * Who changes items calls `touch` once.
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

  /** Throws a `LimitError` if the request that has found no room can be undone. */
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
    const watched = [...this.#watchers.keys()].map(keyNamed)
    const gone = watched.filter((key) => this.engine.peek(key) !== 0)
    this.engine.clear()
    this.changes?.clear()
    for (const key of gone) this.touch(key)
  }

  /** Publishes an event of a key to its subscribers. */
  notify(event: KeyEvent, key: Span): void {
    const { events } = this.#shared
    if (events.isHeard(this.name, event)) events.publish(this.name, event, key)
  }

  /** No node forgets it, whichever dies next. */
  claim(claim: Claim, nowMs: number): void {
    this.claims.set(claim, nowMs)
    this.changes?.claim(claim)
    this.isUrgent = this.changes !== undefined
  }

  /** The expiry of an entry that is written at this time without one. */
  expiryFrom(nowMs: number): number {
    const { defaultTtlMs } = this.settings
    return defaultTtlMs === undefined ? NEVER : nowMs + defaultTtlMs
  }

  /** Until the result is called. */
  watch(key: Span, watcher: Watcher): () => void {
    const name = bytesAsLetters(key)
    const watchers = this.#watchers.get(name) ?? new Set()
    this.#watchers.set(name, watchers.add(watcher))
    return () => {
      watchers.delete(watcher)
      if (watchers.size === 0 && this.#watchers.get(name) === watchers) this.#watchers.delete(name)
    }
  }

  /** Notifies the key's watchers of a change. */
  touch(key: Span): void {
    if (this.#watchers.size === 0) return
    for (const watcher of this.#watchers.get(bytesAsLetters(key)) ?? []) watcher.touched()
  }

  readonly #removed = (why: Removal, entry: Entry): void => {
    const isUndoable = this.#undo.isRecording && why === 'evicted'
    const isWanted = isUndoable || this.#shared.events.isHeard(this.name, why)
    if (this.changes === undefined && !isWanted) return
    const bytes = this.engine.keyOf(entry)
    const key = { bytes, start: 0, end: bytes.length }
    if (isUndoable) this.#undo.saveEvicted(this, key, entry)
    this.changes?.delete(key)
    this.notify(why, key)
  }
}

/** A letter for each byte. */
function bytesAsLetters({ bytes, start, end }: Span): string {
  return textOfBytes(bytes, start, end)
}

function keyNamed(name: string): Span {
  const bytes = bytesOfText(name)
  return { bytes, start: 0, end: bytes.length }
}
