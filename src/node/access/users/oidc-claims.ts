/** What the claims of an OpenID provider say about a person, and whether they may sign in. Pure. */
import { err, ok, type Result } from '../../../base/result.ts'
import { type Claims, claimAt, hasClaim, valuesOf } from '../trust/claims.ts'
import { isPrintableName, type Membership, normalUserName } from './identity-provider.ts'
import { DEFAULT_GROUPS_CLAIM, type OidcSettings } from './settings.ts'

/** Whether the claims have all that the settings ask about. Otherwise UserInfo may have more. */
export function isComplete(claims: Claims, settings: OidcSettings): boolean {
  const { usernameClaim, groupsClaim, requiredClaims } = settings
  const names = [usernameClaim, groupsClaim, ...requiredClaims.map(({ name }) => name)]
  return names.every((name) => claimAt(claims, name) !== undefined)
}

/** The name of the user. An error is the reason, as a clause. */
export function nameIn(claims: Claims, { usernameClaim }: OidcSettings): Result<string, string> {
  const claim = claimAt(claims, usernameClaim)
  const name = typeof claim === 'string' ? normalUserName(claim) : ''
  if (!isPrintableName(name)) {
    const remedy = `set username_claim to one of ${namesOf(claims)}`
    return err(`the claim ${usernameClaim} contains no username; ${remedy}`)
  }
  return usernameClaim === 'email' && isUnverified(claims) ? err(UNVERIFIED) : ok(name)
}

/** The groups of a person who has the required claims and groups. An error is a clause. */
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

/** Undefined when the person is just in no group, for which many providers send no claim. */
function whyNoGroups(claims: Claims, groupsClaim: string): string | undefined {
  const isElsewhere = Object.hasOwn(Object(claims['_claim_names']), groupsClaim)
  if (isElsewhere || (groupsClaim === DEFAULT_GROUPS_CLAIM && claims['hasgroups'] === true)) {
    return OVERAGE
  }
  const claim = claimAt(claims, groupsClaim)
  if (claim === undefined || claim === null) {
    if (groupsClaim === DEFAULT_GROUPS_CLAIM) return undefined
    const remedy =
      'if this account has groups, configure the provider to include them in the ID token'
    return (
      `the provider did not send the claim ${groupsClaim} ` +
      `(it sent only ${namesOf(claims)}); ${remedy}`
    )
  }
  if (![claim].flat().some((value) => typeof value === 'object')) return undefined
  const remedy = 'set groups_claim to a claim that is a list, such as realm_access.roles'
  return `the claim ${groupsClaim} is not a list of names; ${remedy}`
}

const OVERAGE =
  'the provider omitted the groups. Entra ID does this for users in more than 200 groups (overage). ' +
  'Configure the provider to send only the groups assigned to the application, ' +
  'or use app roles with groups_claim = "roles"'

function namesOf(claims: Claims): string {
  return Object.keys(claims).sort().join(', ')
}
