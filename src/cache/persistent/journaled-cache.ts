import type { Changes } from '../changes.ts'
import { type Entry, type Kind, type Removal, type Span, spanOf } from '../engine.ts'
import { MemoryCache } from '../memory/index.ts'

/** A log that records every change to a cache. */
export type Journal = Omit<Changes, 'configured' | 'claim'> & {
  /** Replaces the log with the cache's current settings and entries. */
  rewrite(): void
}

/** An in-memory cache that also writes its changes to a journal, if it has one. */
export class JournaledCache extends MemoryCache {
  journal: Journal | undefined
  /** Number of entries and items that did not fit. */
  refusedCount = 0

  override put(key: Span, value: Span, kind: Kind, expiryMs: number): boolean {
    if (!super.put(key, value, kind, expiryMs)) return this.#refuse()
    // A small cache may already have evicted the new entry.
    if (this.journal !== undefined && this.peek(key) !== 0) {
      this.journal.put(key, value, kind, expiryMs)
    }
    return true
  }

  override expire(entry: Entry, expiryMs: number): void {
    super.expire(entry, expiryMs)
    this.journal?.expire(this.#keySpanOf(entry), expiryMs)
  }

  override rename(entry: Entry, key: Span): boolean {
    const oldKey = this.#keySpanOf(entry)
    if (!super.rename(entry, key)) return false
    this.journal?.rename(oldKey, key)
    return true
  }

  override putItem(entry: Entry, key: Span, value: Span): boolean {
    if (!super.putItem(entry, key, value)) return this.#refuse()
    this.journal?.putItem(this.#keySpanOf(entry), key, value)
    return true
  }

  override deleteItem(entry: Entry, key: Span): boolean {
    if (!super.deleteItem(entry, key)) return false
    this.journal?.deleteItem(this.#keySpanOf(entry), key)
    return true
  }

  override delete(entry: Entry): void {
    this.journal?.delete(this.#keySpanOf(entry))
    super.delete(entry)
  }

  override clear(): void {
    super.clear()
    this.journal?.clear()
  }

  protected override beforeRemoval(reason: Removal, entry: Entry): void {
    this.journal?.delete(this.#keySpanOf(entry))
    super.beforeRemoval(reason, entry)
  }

  #refuse(): false {
    this.refusedCount++
    return false
  }

  #keySpanOf(entry: Entry): Span {
    return spanOf(this.keyOf(entry))
  }
}
