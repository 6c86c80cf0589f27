import type { ClusterAdmin } from '../../cluster/membership/index.ts'
import type { TokenStore } from '../access/token-store.ts'
import type { AdminService } from './admin/admin-routes.ts'
import type { RestartRequests } from './restart-requests.ts'
import type { Route } from './route.ts'
import { clusterRoutes } from './routes/cluster.ts'
import { type NodeRouteParts, nodeRoutes } from './routes/node.ts'
import { tokenRoutes } from './routes/tokens.ts'
import type { UnconvertedParts } from './unconverted.ts'

export type ApiParts = NodeRouteParts &
  UnconvertedParts & {
    readonly members: ClusterAdmin
    readonly restarts: RestartRequests
    readonly tokens: TokenStore
    /** The services that have admin methods now; asked for each request to one of them. */
    readonly adminServices: () => readonly AdminService[]
  }

/** The node's own routes. */
export function routeTable(parts: ApiParts): Route[] {
  return [
    ...nodeRoutes(parts),
    ...clusterRoutes(parts.members, parts.restarts),
    ...tokenRoutes(parts.tokens),
  ]
}
