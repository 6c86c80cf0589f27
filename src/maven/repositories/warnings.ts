import { customSettings, flagOf, type SettingName } from '../../api-types/repository-settings.ts'
import { hasCleanup, hasFileRules, hasKeepRule } from './cleanup-rules.ts'
import type { HostedRepository, ProxyRepository, RepositorySettings } from './repository.ts'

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
      settings.offline && hasFileRules(settings) ? OFFLINE : undefined,
      warnOfBytes('storage-bytes-max', settings.storageBytesMax),
    )
  }
  return definedWarnings(
    ...findIdleSettings(settings).map(({ text }) => `${text}.`),
    settings.readOnly && hasCleanup(settings) ? READ_ONLY : undefined,
    settings.snapshotBuildsMax === 1 ? ONE_BUILD : undefined,
    ...CLEANUP_DURATIONS.map((name) => warnOfMinutes(flagOf(name), settings[name])),
    warnOfBytes('quota', settings.quota),
  )
}

export const CLEANUP_DURATIONS = [
  'keepAge',
  'keepUsed',
  'keepFilesAge',
  'keepFilesUsed',
  'releasedSnapshotGrace',
] as const

export const RAW_FILE_RULES = 'The rules for raw files are keep-files-age and keep-files-used'

/** Finds the settings of a hosted repository that can have no effect, given its other settings. */
export function findIdleSettings(settings: Omit<HostedRepository, 'name'>) {
  const { raw, versions } = settings
  const isSet = (name: SettingName) => customSettings(settings).some((each) => each.name === name)
  const idleIf = (isIdle: boolean | undefined, reason: string, ...names: SettingName[]) =>
    (isIdle ? names.filter(isSet) : []).map((name) => ({ name, text: `${flagOf(name)} ${reason}` }))
  const forSnapshots = ['snapshotBuildsMax', 'dropReleasedSnapshots'] as const
  const forVersions = ['keepVersions', 'keepAge', 'keepUsed', 'keepFinalReleases'] as const
  const needsRule = 'has no effect without a rule such as keep-age. Set them together'
  const notAccepted = (kind: string) => `is for ${kind}, which this repository does not accept`
  const idle = [
    ...idleIf(raw, `is for Maven versions. ${RAW_FILE_RULES}`, ...forVersions, ...forSnapshots),
    ...idleIf(versions === 'release', notAccepted('SNAPSHOT versions'), ...forSnapshots),
    ...idleIf(versions === 'snapshot', notAccepted('releases'), 'keepFinalReleases'),
    ...idleIf(!hasKeepRule(settings), needsRule, 'keepFinalReleases'),
    ...idleIf(!hasCleanup(settings), needsRule, 'keepMatching', 'cleanupInclude', 'cleanupExclude'),
    ...idleIf(!settings.dropReleasedSnapshots, NEEDS_DROP, 'releasedSnapshotGrace'),
  ]
  return settings.quota === 0 ? [...idle, { name: 'quota', text: ZERO_QUOTA } as const] : idle
}

const NEEDS_DROP = 'has no effect without drop-released-snapshots'

const ZERO_QUOTA =
  'quota 0 sets no limit. To stop uploads, set read-only. To remove the quota, leave it empty'

const READ_ONLY = 'Cleanup removes nothing while the repository is read-only.'

const OFFLINE = 'No file expires while the proxy is offline.'

const ONE_BUILD =
  'With snapshot-builds-max 1, cleanup can remove the build that running jobs have just resolved, ' +
  'and they fail. Keep at least 2 builds.'

const NO_MIN_AGE = 'min-age-exempt has no effect without min-age.'

const NO_ADVISORIES =
  'The "refuse" setting has no effect until advisories are loaded: aether advisories update'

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
