import type { FileRecord, Sums } from '../store/record.ts'
import type { SharedBody } from './shared-body.ts'

/** A file that clients can read while it is fetched from an upstream. */
export type ArrivingFile = Pick<FileRecord, 'sizeBytes' | 'timeMs'> & {
  readonly kind: 'arriving'
  /** The proxy repository that is fetching the file. */
  readonly repository: string
  readonly lastModified: string | undefined
  /** The final URL, if the upstream redirected to another proxy's upstream. */
  readonly redirectedTo: string | undefined
  /** The failing group members that were skipped to fetch the file. */
  readonly standsInFor: readonly string[] | undefined
  /**
   * The checksums that the upstream announced. No client can read the body to its end before they
   * are verified.
   */
  readonly sums: Partial<Sums>
  readonly body: SharedBody
}
