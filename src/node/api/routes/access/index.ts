import type { AccessControl } from '../../../access/access-control.ts'
import { clusterFailure } from '../../api-refusal.ts'
import type { Route } from '../../route.ts'
import type { AccessRouteParts } from './checks.ts'
import { grantRoutes } from './grants.ts'
import { localUserRoutes } from './local-users.ts'
import { ownAccountRoutes } from './own-account.ts'
import { signInRoutes } from './sign-in.ts'
import { signInLinkRoutes } from './sign-in-links.ts'
import { tokenRoutes } from './tokens.ts'
import { trustRoutes } from './trust.ts'
import { userRoutes } from './users.ts'

export type { AccessRouteParts }

/** Returns the routes for tokens, grants, trust rules, sign-in and users. */
export function accessRoutes(parts: AccessRouteParts): Route[] {
  return [
    ...tokenRoutes(parts),
    ...grantRoutes(parts),
    ...trustRoutes(parts),
    ...signInRoutes(parts.access),
    ...signInLinkRoutes(parts.access),
    ...ownAccountRoutes(parts),
    ...userRoutes(parts.access),
    ...localUserRoutes(parts),
  ].map((route) => (route.endpoint.method === 'DELETE' ? repeatable(route, parts.access) : route))
}

/** Makes a revocation that finds nothing wait for all nodes, since it may repeat a failed one. */
function repeatable({ endpoint, serve }: Route, access: AccessControl): Route {
  return {
    endpoint,
    async serve(request) {
      const refusal = await serve(request)
      if (refusal?.problem.status !== 404) return refusal
      const withdrawn = await access.withdraw()
      return withdrawn.ok ? refusal : clusterFailure(withdrawn.error, 'Try again.')
    },
  }
}
