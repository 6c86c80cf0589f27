import { shellWord } from '../base/shell-word.ts'
import { describePermission, type Permission, type Principal } from './principal.ts'
import type { Problem } from './problem.ts'

export const DEFAULT_REALM = 'aether'

/**
 * Returns the Basic challenge header (RFC 7617). Maven sends credentials only after a challenge.
 */
export function challengeFor(realm: string) {
  return { 'WWW-Authenticate': `Basic realm="${realm}", charset="UTF-8"` }
}

/** The default challenge. The node replaces its realm with the configured realm when sending it. */
export const CHALLENGE = challengeFor(DEFAULT_REALM)

/**
 * Returns the response for a denied request: 401 to prompt an anonymous caller for credentials, or
 * 403 if the credentials are insufficient.
 */
export function challengeOf(
  { isAnonymous, name, instanceOf, explainLimit }: Principal,
  needed?: Permission,
): {
  readonly problem: Problem
  readonly headers: Readonly<Record<string, string>>
} {
  if (isAnonymous) {
    const detail =
      'A token is required: send it as `Bearer <token>` or as the Basic authentication password.'
    return { problem: { status: 401, title: 'Token needed', detail }, headers: CHALLENGE }
  }
  const sender = name.startsWith('user:') ? name : `The token '${name}'`
  const denial = `${sender} is not allowed to make this request.`
  const problem = { status: 403, title: 'Forbidden', detail: denial, kind: 'forbidden' }
  if (needed === undefined) return { problem, headers: {} }
  const hints = limitHint(explainLimit?.(needed)) + grantHint(instanceOf)
  const detail = `${denial} It needs permission to ${describePermission(needed)}.${hints}`
  return { problem: { ...problem, detail, needed }, headers: {} }
}

/** Returns a hint that a personal token allows less than its user's grants, or an empty string. */
export function limitHint(limit: string | undefined): string {
  if (limit === undefined) return ''
  return ` However, ${limit}. Create a token without that limit, under My tokens in the console.`
}

/**
 * Returns a hint on granting a blueprint access to the repository. It is empty for principals that
 * are not instances of a blueprint.
 */
export function grantHint(instanceOf: string | undefined): string {
  if (instanceOf === undefined || instanceOf.startsWith('service.')) return ''
  return ` Make sure that the blueprint ${instanceOf} has "artifact-repo" in its "requires" list. Then grant it access: aether grant blueprint:${shellWord(instanceOf)} <action>`
}
