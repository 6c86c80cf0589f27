/**
 * Translates Nexus cleanup policies into rules that never delete a version that Nexus would keep.
 */
import type { SettingValues } from '../../api-types/repository-settings.ts'
import type { Nexus, NexusCleanupPolicy } from './api.ts'

type Versions = NonNullable<SettingValues['versions']>

/**
 * Returns the cleanup settings for a repository. Nexus deletes a version if it meets all criteria
 * of any one policy. Aether's rules can express only a single policy, so only the first supported
 * policy in name order is migrated. That policy deletes no more than all policies together.
 */
export function translateCleanupPolicies(
  policyNames: readonly string[],
  versions: Versions,
  { cleanupPolicies }: Nexus,
  remark: (text: string) => void,
): SettingValues {
  let migrated: NexusCleanupPolicy | undefined
  // Old Nexus versions use the name `None` for no policy.
  for (const name of policyNames.filter((each) => each !== 'None').sort()) {
    const policy = cleanupPolicies.find((each) => each.name === name)
    const reason = whySkipped(policy, versions, migrated)
    if (reason === undefined) migrated = policy
    else {
      const next = 'To preview your own cleanup rules: aether repo set --dry-run'
      remark(`the cleanup policy ${name} is skipped: ${reason}. ${next}`)
    }
  }
  const days = (count: number | null | undefined) => (count ? `${count}d` : undefined)
  return {
    keepAge: days(migrated?.criteriaLastBlobUpdated),
    keepUsed: days(migrated?.criteriaLastDownloaded),
    keepVersions: migrated?.retain || undefined,
  }
}

/** Returns why a policy is skipped, if it is. `migrated` is the policy that was already chosen. */
function whySkipped(
  policy: NexusCleanupPolicy | undefined,
  versions: Versions,
  migrated: NexusCleanupPolicy | undefined,
): string | undefined {
  if (policy === undefined) return 'Nexus does not return the policy definition'
  const unsupported = whyUnsupported(policy, versions)
  if (unsupported !== undefined) return unsupported
  if (migrated === undefined) return undefined
  return `an Aether repository can have only one cleanup policy, and ${migrated.name} was migrated instead`
}

function whyUnsupported(policy: NexusCleanupPolicy, versions: Versions): string | undefined {
  const { criteriaAssetRegex, criteriaReleaseType, retain, sortBy } = policy
  if (criteriaAssetRegex) return `it selects files by the regular expression ${criteriaAssetRegex}`
  const releaseType = criteriaReleaseType ?? ''
  const requiredVersions = { RELEASES: 'release', PRERELEASES: 'snapshot' }[releaseType]
  if (criteriaReleaseType && requiredVersions !== versions) {
    return `the policy applies only to ${criteriaReleaseType.toLowerCase()}, but the repository is not limited to ${criteriaReleaseType.toLowerCase()}`
  }
  if (retain && sortBy && sortBy.toLowerCase() !== 'version')
    return `it keeps versions by ${sortBy}`
  const hasLimit = policy.criteriaLastBlobUpdated || policy.criteriaLastDownloaded || retain
  return hasLimit ? undefined : 'it has no age criterion'
}
