/** Clean-up rules that take no version which the policies of Nexus would keep. */
import type { SettingValues } from '../../api-types/repository-settings.ts'
import type { Nexus, NexusCleanupPolicy } from './api.ts'

type Versions = NonNullable<SettingValues['versions']>

/**
 * Nexus deletes what meets all criteria of any one policy. Our rules are like one policy, so of
 * several only one is taken, which deletes less than all of them.
 */
export function cleanupRulesOf(
  policyNames: readonly string[],
  versions: Versions,
  { cleanupPolicies }: Nexus,
  remark: (text: string) => void,
): SettingValues {
  let taken: NexusCleanupPolicy | undefined
  // Old versions of Nexus write None for no policy.
  for (const name of policyNames.filter((each) => each !== 'None').sort()) {
    const policy = cleanupPolicies.find((each) => each.name === name)
    const second =
      taken &&
      `an Aether repository can have only one cleanup policy, and ${taken.name} was migrated instead`
    const reason =
      policy === undefined
        ? 'Nexus does not return the policy definition'
        : (whyNot(policy, versions) ?? second)
    if (reason === undefined) taken = policy
    else {
      const next = 'To preview your own cleanup rules: aether repo set --dry-run'
      remark(`the cleanup policy ${name} is skipped: ${reason}. ${next}`)
    }
  }
  const days = (count: number | null | undefined) => (count ? `${count}d` : undefined)
  return {
    keepAge: days(taken?.criteriaLastBlobUpdated),
    keepUsed: days(taken?.criteriaLastDownloaded),
    keepVersions: taken?.retain || undefined,
  }
}

function whyNot(policy: NexusCleanupPolicy, versions: Versions): string | undefined {
  const { criteriaAssetRegex, criteriaReleaseType, retain, sortBy } = policy
  if (criteriaAssetRegex) return `it selects files by the regular expression ${criteriaAssetRegex}`
  const only = { RELEASES: 'release', PRERELEASES: 'snapshot' }[criteriaReleaseType ?? '']
  if (criteriaReleaseType && only !== versions) {
    return `the policy applies only to ${criteriaReleaseType.toLowerCase()}, but the repository is not limited to ${criteriaReleaseType.toLowerCase()}`
  }
  if (retain && sortBy && sortBy.toLowerCase() !== 'version')
    return `it keeps versions by ${sortBy}`
  const hasLimit = policy.criteriaLastBlobUpdated || policy.criteriaLastDownloaded || retain
  return hasLimit ? undefined : 'it has no age criterion'
}
