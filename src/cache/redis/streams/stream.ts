import type { Span } from '../../engine.ts'
import type { Collection } from '../collections/collection.ts'
import { ID, type StreamId } from './id.ts'
import { RecordReader, recordOf } from './record.ts'
import { headOf, NAME, Section } from './section.ts'

/**
 * The entries under a key by their ids, and what is remembered of them all. It is there without
 * entries too, after `save`. What other processes have when this one dies ends with any item: so
 * the last id comes before the entry, and no id is given twice.
 */
export class Stream {
  readonly items: Collection
  readonly entries: Section<StreamId>
  /** The records of its groups, by their names. */
  readonly groups: Section<Uint8Array>
  readonly isThere: boolean
  last: StreamId = 0n
  /** How many entries there ever were. */
  added = 0
  /** The greatest id that `XDEL` has deleted. */
  greatestDeleted: StreamId = 0n
  /** How many groups there ever were. */
  groupsBegun = 0
  readonly #own: Section<Uint8Array>

  constructor(items: Collection) {
    this.items = items
    this.entries = new Section(items, ENTRIES, ID)
    this.groups = new Section(items, GROUPS, NAME)
    this.#own = new Section(items, OWN, NAME)
    const record = this.#own.get(NOTHING)
    this.isThere = record !== undefined
    if (record === undefined) return
    const reader = new RecordReader(record)
    this.last = reader.id()
    this.greatestDeleted = reader.id()
    this.added = reader.number()
    this.groupsBegun = reader.number()
  }

  /** Call it when one of its properties has changed. */
  save(): void {
    const { last, greatestDeleted, added, groupsBegun } = this
    this.#own.set(NOTHING, recordOf(last, greatestDeleted, added, groupsBegun))
  }

  /** The id has to be greater than the last one. */
  add(id: StreamId, fields: Span): void {
    this.last = id
    this.added++
    this.save()
    this.entries.set(id, fields)
  }

  /** Whether it was there. */
  delete(id: StreamId): boolean {
    if (!this.entries.delete(id)) return false
    if (id > this.greatestDeleted) {
      this.greatestDeleted = id
      this.save()
    }
    return true
  }
}

const OWN = headOf('a')
const ENTRIES = headOf('e')
const GROUPS = headOf('g')
const NOTHING = new Uint8Array(0)
