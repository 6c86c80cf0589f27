import { resolve } from 'node:path'
import * as z from 'zod'
import { durationWithUnit, integer } from '../../slice/index.ts'
import { isS3Url } from '../../storage/s3-client/index.ts'

const Path = z
  .string()
  .min(1)
  .transform((path) => resolve(path))

const Interval = durationWithUnit('must be a duration such as "6h" or "1d"', 1_000)

/** Backups that this node takes by itself. */
export const BackupSection = z.strictObject({
  /** Required. A path, preferably on another disk or a share, or `s3://bucket/prefix`. */
  directory: z
    .string()
    .min(1)
    .transform((given) => (isS3Url(given) ? given : resolve(given))),
  /** Required. The backup key file, which the first backup creates. Keep a copy of it. */
  keyFile: Path,
  /**
   * A backup starts when the latest backup is this old. A failed backup is retried after 5 minutes.
   */
  every: z.prefault(Interval, '1d'),
  /** The number of backups to retain. */
  keep: z._default(integer(1), 7),
})

export type BackupSchedule = z.output<typeof BackupSection>
