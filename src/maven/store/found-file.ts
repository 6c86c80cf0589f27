import type { RecordKey } from './partition-key.ts'
import type { StoredFile } from './store.ts'

/**
 * A stored file. `stored` is the same object while the record is unchanged, so derived values can
 * be cached with it.
 */
export type FoundFile = {
  readonly kind: 'stored'
  /** Repository that holds the file. For a group, this is the member. */
  readonly repository: string
  readonly place: RecordKey
  readonly stored: StoredFile
  /** Whether the file is immutable from now on. */
  readonly isFinal: boolean
  /** Set if another name was resolved to this file: a time since which that has not changed. */
  readonly resolvedMs?: number
  /** Set if the file was fetched from an upstream for this request. */
  readonly isFetched?: true
}
