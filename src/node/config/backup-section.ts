import { resolve } from 'node:path'
import * as z from 'zod'
import { ok, type Result } from '../../base/result.ts'
import { durationWithUnit, integer, isSameName, readSettings } from '../../slice/index.ts'
import { isS3Url } from '../../storage/s3-client/index.ts'
import { type ConfigRefusal, GivenSettings, refuse } from './given.ts'

const Path = z
  .string()
  .min(1)
  .transform((path) => resolve(path))

const Interval = durationWithUnit('must be a duration such as "6h" or "1d"', 1_000)

/** Scheduled backups that this node takes. A change takes effect within ten seconds. */
export const BackupSection = z.strictObject({
  /** Required. A path, preferably on another disk or a share, or `s3://bucket/prefix`. */
  directory: z
    .string()
    .min(1)
    .transform((location) => (isS3Url(location) ? location : resolve(location))),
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

const OnlyBackup = z.object({ backup: BackupSection.optional() })

/** Reads only the `[backup]` section of a settings file. `cwd` is the node's working directory. */
export function readBackupSection(
  config: string,
  cwd = '.',
): Result<BackupSchedule | undefined, ConfigRefusal> {
  const rawSettings = GivenSettings.read({ config }, {})
  if (!rawSettings.ok) return rawSettings
  const [section] = Object.values(rawSettings.value.pick(['backup']))
  const read = readSettings(OnlyBackup, { backup: resolvePaths(cwd, section) })
  if (read.issues === undefined) return ok(read.value.backup)
  return refuse(...read.issues.map((issue) => rawSettings.value.explain(issue, 'aether', [])))
}

function resolvePaths(cwd: string, section: unknown): unknown {
  if (typeof section !== 'object' || section === null || Array.isArray(section)) return section
  const entries = Object.entries(section).map(([key, value]) => {
    const isPathKey = isSameName(key, 'directory') || isSameName(key, 'key_file')
    const isLocalPath = typeof value === 'string' && value !== '' && !isS3Url(value)
    return [key, isPathKey && isLocalPath ? resolve(cwd, value) : value]
  })
  return Object.fromEntries(entries)
}
