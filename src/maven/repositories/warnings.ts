import { hasRules } from './cleanup-rules.ts'
import type { ProxyRepository, RepositorySettings } from './repository.ts'

/**
 * Returns warnings about settings that are valid, but probably do not do what the user intended.
 */
export function warningsOn(
  settings: RepositorySettings[string],
  hasAdvisories = true,
): readonly string[] {
  if (settings.type === 'group' || settings.type === 'cache') return []
  if (settings.type === 'proxy') {
    const hasUnusedExemptions = settings.minAge === undefined && settings.minAgeExempt?.length
    const isMissingAdvisories = settings.refuse?.length && !hasAdvisories
    return definedWarnings(
      hasUnusedExemptions ? NO_MIN_AGE : warnOfMinutes('min-age', settings.minAge),
      isMissingAdvisories ? NO_ADVISORIES : undefined,
      warnOfUnreachable(settings),
      warnOfBytes('storage-bytes-max', settings.storageBytesMax),
    )
  }
  const { keepAge, keepUsed, cleanupInclude, cleanupExclude, quota } = settings
  const hasScope = cleanupInclude?.length || cleanupExclude?.length
  const hasSnapshotRule = settings.snapshotBuildsMax || settings.dropReleasedSnapshots
  const hasAnyRule = hasRules(settings) || settings.snapshotBuildsMax
  const hasUnusedScope = hasScope && !hasAnyRule
  const hasUnusedSnapshotRule = hasSnapshotRule && settings.versions === 'release'
  return definedWarnings(
    hasUnusedScope ? NO_RULES : undefined,
    hasUnusedSnapshotRule ? NO_SNAPSHOTS : undefined,
    settings.snapshotBuildsMax === 1 ? ONE_BUILD : undefined,
    warnOfMinutes('keep-age', keepAge),
    warnOfMinutes('keep-used', keepUsed),
    warnOfBytes('quota', quota),
  )
}

const NO_SNAPSHOTS =
  'snapshot-builds-max and drop-released-snapshots are for SNAPSHOT versions, ' +
  'which this repository does not accept.'

const ONE_BUILD =
  'With snapshot-builds-max 1, cleanup can remove the build that running jobs have just resolved, ' +
  'and they fail. Keep at least 2 builds.'

const NO_MIN_AGE = 'min-age-exempt has no effect without min-age.'

const NO_ADVISORIES =
  'The "refuse" setting has no effect until advisories are loaded: aether advisories update'

const NO_RULES =
  'cleanup-include and cleanup-exclude have no effect without a rule such as keep-versions.'

function definedWarnings(...all: readonly (string | undefined)[]): readonly string[] {
  return all.filter((each) => each !== undefined)
}

/** Warns about exclusive groupIds that the proxy's own `allow` or `deny` list excludes. */
function warnOfUnreachable({
  exclusive = [],
  allow,
  deny,
}: Pick<ProxyRepository, 'exclusive' | 'allow' | 'deny'>): string | undefined {
  const covers = (parent: string, child: string) => `${child}.`.startsWith(`${parent}.`)
  const isAllowed = (groupId: string) =>
    allow.length === 0 || allow.some((each) => covers(each, groupId) || covers(groupId, each))
  const isDenied = (groupId: string) => deny.some((each) => covers(each, groupId))
  const unreachable = exclusive.filter((groupId) => !isAllowed(groupId) || isDenied(groupId))
  if (unreachable.length === 0) return undefined
  return `This proxy's allow or deny setting excludes ${unreachable.join(', ')}, and exclusive excludes the other upstreams.`
}

const DAYS_PER_MONTH = 30

/** Warns about a duration in `m`, which means minutes but is often intended as months. */
export function warnOfMinutes(setting: string, text: string | undefined): string | undefined {
  const [, digits] = /^(\d+(?:\.\d+)?)\s*m$/i.exec(text?.trim() ?? '') ?? []
  if (digits === undefined) return undefined
  const days = Math.round(Number(digits) * DAYS_PER_MONTH)
  return `${setting} ${text} is read as minutes. For months write ${days}d; for minutes write ${digits}min.`
}

/** The smallest plausible size limit, below which hardly any artifact would fit. */
const PLAUSIBLE_BYTES_MIN = 1_024

/** Warns about a size whose unit was probably forgotten. */
function warnOfBytes(setting: string, bytes: number | undefined): string | undefined {
  if (!bytes || bytes >= PLAUSIBLE_BYTES_MIN) return undefined
  return `${setting} ${bytes} is read as bytes. For gigabytes write ${bytes}GB.`
}
