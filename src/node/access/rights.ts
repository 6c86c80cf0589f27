import type { Right } from '../../api-types/endpoint.ts'
import { type Action, mayMonitor, maySomewhere, type Principal } from '../../slice/index.ts'

/** Reports whether the principal has a route's permission. `params` are the path parameters. */
export function isAllowed(
  principal: Principal,
  right: Right,
  params: Readonly<Record<string, string>>,
): boolean {
  const { instanceOf, releases, views = [] } = principal
  switch (right) {
    case 'anyone':
      return true
    case 'authenticated':
      return !principal.isAnonymous
    case 'user':
      return principal.login !== undefined
    case 'monitor':
      return mayMonitor(principal)
    case 'read:somewhere':
      return maySomewhere(principal, 'read')
    case 'deploy:somewhere':
      return maySomewhere(principal, 'deploy')
    case 'delete:somewhere':
      return maySomewhere(principal, 'delete')
    case 'instance':
      return instanceOf !== undefined
    case 'release': {
      // If the path has no name, the blueprint is in the body, and the handler checks it.
      const { name = releases } = params
      return principal.may('administer') || (releases !== undefined && name === releases)
    }
    case 'view': {
      const { name } = params
      // If the path has no name, the handler filters its list.
      const isViewer = name === undefined ? views.length > 0 : views.includes(name)
      return isViewer || isAllowed(principal, 'release', params)
    }
    default:
      return principal.may(right as Action)
  }
}

/**
 * Reports whether `path` is the start page and the principal can read at least something. The start
 * page does not require permission to read everything. Returns false for anonymous principals and
 * instances.
 */
export function mayReadStartPage(principal: Principal, path: string): boolean {
  const isAuthenticatedClient = !principal.isAnonymous && principal.instanceOf === undefined
  return path === '/' && isAuthenticatedClient && maySomewhere(principal, 'read')
}
