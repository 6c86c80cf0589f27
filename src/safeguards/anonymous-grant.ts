import { describeGranted } from '../api-types/any-grant.ts'
import type { AnyGrant } from '../api-types/grants.ts'

/** Returns a warning if a grant allows changes without a token. Clients ask for confirmation. */
export function anonymousGrantWarning(grant: AnyGrant): string | undefined {
  const { subject, action } = grant
  if (subject !== 'anonymous' || (action !== 'deploy' && action !== 'delete')) return undefined
  return `anyone who can reach this server may then ${describeGranted(grant)} without a token. Builds will run whatever they upload, and the audit log cannot name them`
}
