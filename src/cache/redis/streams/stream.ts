import type { Span } from '../../engine.ts'
import type { Collection } from '../collections/collection.ts'
import { ID, type StreamId } from './id.ts'
import { encodeRecord, RecordReader } from './record.ts'
import { NAME, prefixOf, Section } from './section.ts'

/**
 * A stream: its entries by id, and a metadata record. After `save`, it exists even without entries.
 * If this process dies, replication may stop after any item write. The last id is therefore saved
 * before its entry, so that no id is assigned twice.
 */
export class Stream {
  readonly items: Collection
  readonly entries: Section<StreamId>
  /** The consumer group records by name. */
  readonly groups: Section<Uint8Array>
  /** Whether the stream existed when this object was created. */
  readonly exists: boolean
  /** Id of the last added entry, unless XSETID has changed it. New ids must be greater. */
  lastId: StreamId = 0n
  /** Number of entries ever added. */
  addedCount = 0
  /** The greatest id that XDEL has deleted. */
  maxDeletedId: StreamId = 0n
  /** Number of groups ever created, which is also the next group's number. */
  nextGroupNumber = 0
  readonly #metadata: Section<Uint8Array>

  constructor(items: Collection) {
    this.items = items
    this.entries = new Section(items, ENTRIES, ID)
    this.groups = new Section(items, GROUPS, NAME)
    this.#metadata = new Section(items, METADATA, NAME)
    const record = this.#metadata.get(EMPTY_KEY)
    this.exists = record !== undefined
    if (record === undefined) return
    const reader = new RecordReader(record)
    this.lastId = reader.id()
    this.maxDeletedId = reader.id()
    this.addedCount = reader.number()
    this.nextGroupNumber = reader.number()
  }

  /** Stores the metadata record. Must be called after changing one of its fields. */
  save(): void {
    const { lastId, maxDeletedId, addedCount, nextGroupNumber } = this
    this.#metadata.set(EMPTY_KEY, encodeRecord(lastId, maxDeletedId, addedCount, nextGroupNumber))
  }

  /** Appends an entry. Its id must be greater than `lastId`. */
  add(id: StreamId, fields: Span): void {
    this.lastId = id
    this.addedCount++
    this.save()
    this.entries.set(id, fields)
  }

  /** Deletes an entry, and reports whether it existed. */
  delete(id: StreamId): boolean {
    if (!this.entries.delete(id)) return false
    if (id > this.maxDeletedId) {
      this.maxDeletedId = id
      this.save()
    }
    return true
  }
}

const METADATA = prefixOf('a')
const ENTRIES = prefixOf('e')
const GROUPS = prefixOf('g')
const EMPTY_KEY = new Uint8Array(0)
