import type { RecordKey } from './partition-key.ts'
import type { StoredFile } from './store.ts'

/**
 * A stored file. `stored` is the same object while the record is unchanged, so derived values can
 * be cached with it.
 */
export type FoundFile = {
  readonly kind: 'stored'
  /** The member that has it. */
  readonly repository: string
  readonly place: RecordKey
  readonly stored: StoredFile
  /** The file can no longer be replaced. */
  readonly isFinal: boolean
  /** The file was fetched from an upstream for this request. */
  readonly isFetched?: true
}
