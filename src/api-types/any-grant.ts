/** Tells the two kinds of grants apart. It imports no schema, so that the console can use it. */
import { describePermission } from '../slice/principal.ts'
import type { AnyGrant, Grant } from './grants.ts'

export function isRepositoryGrant(grant: AnyGrant): grant is Grant {
  return grant.action !== 'view'
}

/** Formats what a grant allows, such as `read everything` or `view the application shop`. */
export function describeGranted(grant: AnyGrant): string {
  return isRepositoryGrant(grant) ? describePermission(grant) : describeView(grant.blueprint ?? '')
}

export function describeView(blueprint: string): string {
  return `view the application ${blueprint}`
}

/** Returns text such as `to token:ci to read everything`. */
export function describeGrant(grant: AnyGrant): string {
  return `to ${grant.subject} to ${describeGranted(grant)}`
}
