/**
 * Stateless validation of roles, grants and trust rules. Each function returns an error message, or
 * undefined if its argument is valid.
 */

import { isSecureUrl } from '../base/secure-url.ts'
import type { AnyGrant } from './grants.ts'
import { whyOpenToStrangers } from './open-rules.ts'
import type { ScopedRole } from './tokens.ts'
import type { TrustRule } from './trust.ts'

/** `allGroups` confirms that the role `release` may deploy every team's artifacts. */
export function validateRole(scoped: ScopedRole, allGroups = false): string | undefined {
  const { role, blueprint, repositories, groupIds } = scoped
  const needsBlueprint = role === 'release'
  const hasBlueprint = blueprint !== undefined
  if (needsBlueprint !== hasBlueprint) return BLUEPRINT_MISMATCH
  if (isUnlimitedRelease(scoped) !== allGroups) return allGroups ? ALL_GROUPS_MISPLACED : NO_GROUPS
  const isScoped = repositories !== undefined || groupIds !== undefined
  return role === 'admin' && isScoped ? ADMIN_IS_GLOBAL : undefined
}

export function isUnlimitedRelease({ role, groupIds }: ScopedRole): boolean {
  return role === 'release' && groupIds === undefined
}

export function validateGrant(grant: AnyGrant): string | undefined {
  const { subject, action, repository, groupId, blueprint } = grant
  if ((action === 'view') !== (blueprint !== undefined)) return VIEW_MISMATCH
  if (action === 'view') {
    if (repository !== undefined || groupId !== undefined) return VIEW_MISMATCH
    return /^(?:user|group|token|trust):/.test(subject) ? undefined : VIEW_NEEDS_NAME
  }
  if (action !== 'administer') return undefined
  if (repository !== undefined || groupId !== undefined) return ADMIN_IS_GLOBAL
  return /^(?:user|group):/.test(subject) ? undefined : ADMIN_IS_FOR_USERS
}

export function validateTrustRule(rule: TrustRule, allGroups = false): string | undefined {
  if (rule.keys === undefined && !isSecureUrl(rule.issuer)) return NO_HTTPS
  const reason = whyOpenToStrangers(rule)
  return reason === undefined ? validateRole(rule, allGroups) : `This would trust ${reason}.`
}

const BLUEPRINT_MISMATCH =
  'A token with the release role must specify the blueprint that it may update: ' +
  '"blueprint":"shop". Other roles cannot specify a blueprint.'

const NO_GROUPS =
  "The release role could deploy every team's artifacts. Limit it with --group <groupId>, or " +
  'confirm that with --all-groups. A configuration file uses group_ids or all_groups = true, ' +
  'and the API "groupIds" or ?all-groups=true.'

const ALL_GROUPS_MISPLACED =
  'Allowing all groupIds applies only to the release role, and cannot be combined with a groupId.'

const VIEW_MISMATCH =
  'The view permission applies to one blueprint, and the other permissions to repositories. ' +
  'Example: aether grant group:developers view --blueprint shop'

const VIEW_NEEDS_NAME =
  'Logs may contain secrets, so view can be granted only to user:<name>, group:<name>, ' +
  'token:<name> or trust:<name>.'

const ADMIN_IS_GLOBAL =
  'Administrator permissions cannot be restricted to a repository or groupId. ' +
  'To allow deleting there, grant the delete permission instead: ' +
  'aether grant <who> delete --repository <name> --group <groupId>'

const ADMIN_IS_FOR_USERS =
  'Only user:<name> and group:<name> can be granted administrator permissions. For a token: ' +
  'aether token create <name> --role admin'

const NO_HTTPS =
  'The issuer must be an https URL, since its keys are fetched from there. ' +
  'Otherwise provide the keys with --keys.'
