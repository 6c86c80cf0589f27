import type { Changes } from '../changes.ts'
import type { Entry, Kind, Removal, Span } from '../engine.ts'
import { MemoryCache } from '../memory/index.ts'

/** Writes down all changes of a cache. */
export type Journal = Omit<Changes, 'configured' | 'claim'> & {
  /** Writes the settings and all entries anew. */
  rewrite(): void
}

/** A cache in memory whose changes outlive the process while it has a journal. */
export class JournaledCache extends MemoryCache {
  journal: Journal | undefined

  override put(key: Span, value: Span, kind: Kind, expiryMs: number): boolean {
    if (!super.put(key, value, kind, expiryMs)) return false
    // In a small cache it may have been evicted already.
    if (this.journal !== undefined && this.peek(key) !== 0)
      this.journal.put(key, value, kind, expiryMs)
    return true
  }

  override expire(entry: Entry, expiryMs: number): void {
    super.expire(entry, expiryMs)
    this.journal?.expire(this.#keyOf(entry), expiryMs)
  }

  override rename(entry: Entry, key: Span): boolean {
    const before = this.#keyOf(entry)
    if (!super.rename(entry, key)) return false
    this.journal?.rename(before, key)
    return true
  }

  override putItem(entry: Entry, key: Span, value: Span): boolean {
    if (!super.putItem(entry, key, value)) return false
    this.journal?.putItem(this.#keyOf(entry), key, value)
    return true
  }

  override deleteItem(entry: Entry, key: Span): boolean {
    if (!super.deleteItem(entry, key)) return false
    this.journal?.deleteItem(this.#keyOf(entry), key)
    return true
  }

  override delete(entry: Entry): void {
    this.journal?.delete(this.#keyOf(entry))
    super.delete(entry)
  }

  override clear(): void {
    super.clear()
    this.journal?.clear()
  }

  protected override beforeRemoval(why: Removal, entry: Entry): void {
    this.journal?.delete(this.#keyOf(entry))
    super.beforeRemoval(why, entry)
  }

  #keyOf(entry: Entry): Span {
    const bytes = this.keyOf(entry)
    return { bytes, start: 0, end: bytes.length }
  }
}
