import type { RecordKey, StoredFile } from '../store/store.ts'

/**
 * A stored file. `stored` is the same object while the record is unchanged, so derived values can
 * be cached with it.
 */
export type FoundFile = {
  readonly place: RecordKey
  readonly stored: StoredFile
  /** Nobody can replace it any more. */
  readonly isFinal: boolean
  /** It came from another server for this request. */
  readonly isFetched?: true
}
