import type { Right } from '../../api-types/endpoint.ts'
import { serviceOwner } from '../../platform/index.ts'
import { type Action, maySomewhere, type Principal } from '../../slice/index.ts'

const SERVICE = 'service:'

/** Whether the principal has the right that a route declares. `params` are those of its path. */
export function isAllowed(
  principal: Principal,
  right: Right,
  params: Readonly<Record<string, string>>,
): boolean {
  const { instanceOf, releases } = principal
  switch (right) {
    case 'anyone':
      return true
    case 'authenticated':
      return !principal.isAnonymous
    case 'user':
      return principal.login !== undefined
    case 'read:somewhere':
      return maySomewhere(principal, 'read')
    case 'deploy:somewhere':
      return maySomewhere(principal, 'deploy')
    case 'delete:somewhere':
      return maySomewhere(principal, 'delete')
    case 'instance':
      return instanceOf !== undefined
    case 'release': {
      // Without a name in the path the blueprint is in the body, and the handler checks it.
      const { name = releases } = params
      return principal.may('administer') || (releases !== undefined && name === releases)
    }
    default:
      if (!right.startsWith(SERVICE)) return principal.may(right as Action)
      return instanceOf === serviceOwner(right.slice(SERVICE.length))
  }
}

/** The start page is also for people and jobs who may read only a part. */
export function mayReadStartPage(principal: Principal, path: string): boolean {
  const isPersonOrJob = !principal.isAnonymous && principal.instanceOf === undefined
  return path === '/' && isPersonOrJob && maySomewhere(principal, 'read')
}
