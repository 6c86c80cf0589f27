/** Extracts a user's name and groups from OIDC claims, and decides who may sign in. Pure. */
import { err, ok, type Result } from '../../../base/result.ts'
import { normalizeUserName } from '../../../base/user-name.ts'
import { type Claims, claimAt, hasClaim, valuesOf } from '../trust/claims.ts'
import { isPrintableName, type Membership } from './identity-provider.ts'
import { DEFAULT_GROUPS_CLAIM, type OidcSettings } from './settings.ts'

/**
 * Reports whether all claims that the settings use are present, so that the UserInfo endpoint need
 * not be queried.
 */
export function hasConfiguredClaims(claims: Claims, settings: OidcSettings): boolean {
  const { usernameClaim, groupsClaim, requiredClaims } = settings
  const names = [usernameClaim, groupsClaim, ...requiredClaims.map(({ name }) => name)]
  return names.every((name) => claimAt(claims, name) !== undefined)
}

/** Returns the normalized user name. The error is a sentence fragment that gives the reason. */
export function extractUserName(
  claims: Claims,
  { usernameClaim }: OidcSettings,
): Result<string, string> {
  const claim = claimAt(claims, usernameClaim)
  const name = typeof claim === 'string' ? normalizeUserName(claim) : ''
  if (!isPrintableName(name)) {
    const remedy = `set username_claim to one of ${listClaimNames(claims)}`
    return err(`the claim ${usernameClaim} contains no username; ${remedy}`)
  }
  return usernameClaim === 'email' && isUnverified(claims) ? err(UNVERIFIED) : ok(name)
}

/**
 * Checks the required claims and groups, and returns the user's groups. The error is a sentence
 * fragment that gives the reason.
 */
export function admit(claims: Claims, settings: OidcSettings): Result<Membership, string> {
  const { groupsClaim, requiredClaims, requiredGroups } = settings
  for (const { name, pattern } of requiredClaims) {
    if (name === 'email' && isUnverified(claims)) return err(UNVERIFIED)
    if (!hasClaim(claims, name, pattern)) {
      return err(`the claim ${name} of this account does not match required_claims`)
    }
  }
  const groups = valuesOf(claims, groupsClaim)
  const warning = groups.length === 0 ? whyNoGroups(claims, groupsClaim) : undefined
  if (requiredGroups === undefined || requiredGroups.some((group) => groups.includes(group))) {
    return ok({ groups, warning })
  }
  const reason = 'this account is not a member of any of the required_groups'
  return err(warning === undefined ? reason : `${reason}, and ${warning}`)
}

const UNVERIFIED = 'the provider has not verified this email address'

function isUnverified(claims: Claims): boolean {
  return String(claims['email_verified']) === 'false'
}

/**
 * Explains why the claims contain no groups. Returns undefined if the user seems to be in no group.
 * That includes a missing default claim, which many providers omit for such users.
 */
function whyNoGroups(claims: Claims, groupsClaim: string): string | undefined {
  // `_claim_names` lists the claims that must be fetched elsewhere (OpenID Connect Core §5.6.2).
  const isDistributedClaim = Object.hasOwn(Object(claims['_claim_names']), groupsClaim)
  const hasOverageFlag = groupsClaim === DEFAULT_GROUPS_CLAIM && claims['hasgroups'] === true
  if (isDistributedClaim || hasOverageFlag) return OVERAGE
  const claim = claimAt(claims, groupsClaim)
  if (claim === undefined || claim === null) {
    if (groupsClaim === DEFAULT_GROUPS_CLAIM) return undefined
    const remedy =
      'if this account has groups, configure the provider to include them in the ID token'
    return (
      `the provider did not send the claim ${groupsClaim} ` +
      `(it sent only ${listClaimNames(claims)}); ${remedy}`
    )
  }
  const containsObjects = [claim].flat().some((value) => typeof value === 'object')
  if (!containsObjects) return undefined
  const remedy = 'set groups_claim to a claim that is a list, such as realm_access.roles'
  return `the claim ${groupsClaim} is not a list of names; ${remedy}`
}

const OVERAGE =
  'the provider omitted the groups. Entra ID does this for users in more than 200 groups (overage). ' +
  'Configure the provider to send only the groups assigned to the application, ' +
  'or use app roles with groups_claim = "roles"'

function listClaimNames(claims: Claims): string {
  return Object.keys(claims).sort().join(', ')
}
