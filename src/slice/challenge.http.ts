import { shellWord } from '../base/shell-word.ts'
import { describePermission, type Permission, type Principal } from './principal.ts'
import type { Problem } from './problem.ts'

export const DEFAULT_REALM = 'aether'

/** RFC 7617; Maven sends its credentials only after it has been asked for them. */
export function challengeFor(realm: string) {
  return { 'WWW-Authenticate': `Basic realm="${realm}", charset="UTF-8"` }
}

/** The node puts the realm of its settings into each challenge that it sends. */
export const CHALLENGE = challengeFor(DEFAULT_REALM)

/**
 * The answer to a caller who is not allowed to do this: 401 asks for credentials, 403 means that
 * they are not sufficient.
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
  const missing =
    needed === undefined ? '' : ` It needs permission to ${describePermission(needed)}.`
  const hint = needed === undefined ? '' : limitHint(explainLimit?.(needed)) + grantHint(instanceOf)
  const detail = `The token '${name}' is not allowed to make this request.${missing}${hint}`
  return { problem: { status: 403, title: 'Forbidden', detail }, headers: {} }
}

/** Says that a personal token allows less than its user's grants. */
export function limitHint(limit: string | undefined): string {
  if (limit === undefined) return ''
  return ` However, ${limit}. Create a token without that limit, under My tokens in the console.`
}

/** How the instances of a blueprint get rights in the repository; nothing for other principals. */
export function grantHint(instanceOf: string | undefined): string {
  if (instanceOf === undefined || instanceOf.startsWith('service.')) return ''
  return ` Make sure that the blueprint ${instanceOf} has "artifact-repo" in its "requires" list. Then grant it access: aether grant blueprint:${shellWord(instanceOf)} <action>`
}
