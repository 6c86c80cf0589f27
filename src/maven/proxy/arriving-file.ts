import type { FileRecord, Sums } from '../store/record.ts'
import type { SharedBody } from './shared-body.ts'

/** A file that clients can read while it is fetched from an upstream. */
export type ArrivingFile = Pick<FileRecord, 'sizeBytes' | 'timeMs'> & {
  readonly kind: 'arriving'
  /** The proxy repository that is fetching the file. */
  readonly repository: string
  readonly lastModified: string | undefined
  /** The redirect target, if it belongs to another proxy. See `Origin`. */
  readonly redirectedTo: string | undefined
  /** The group members that were skipped. See `Origin`. */
  readonly standsInFor: readonly string[] | undefined
  /**
   * The checksums that the upstream announced. No client can read the body to its end before they
   * are verified.
   */
  readonly sums: Partial<Sums>
  readonly body: SharedBody
}
