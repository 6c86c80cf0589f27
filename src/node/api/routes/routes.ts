import * as api from '../../../api-types/routes.ts'
import { err, ok } from '../../../base/result.ts'
import { listedRoutes, parseRouteQuery, testRoute } from '../../../platform/index.ts'
import type { Platform } from '../../../platform/platform.driver.ts'
import { badRequest } from '../api-refusal.ts'
import { type Route, route } from '../route.ts'

/** Returns the API routes that list and test the HTTP routes of blueprints. */
export function routeRoutes(platform: Platform): Route[] {
  return [
    route(api.listRoutes, () => ok({ routes: listedRoutes(platform.routes.all()) })),

    route(api.testRoute, ({ query: { method = 'GET', path = '', host = null } }) => {
      const request = parseRouteQuery(method, path, host)
      const { hostBlueprints } = platform.routes.table()
      if (request !== undefined)
        return ok(testRoute(platform.routes.all(), request, hostBlueprints))
      return err(badRequest('path must be a URL or a path such as /api/orders/7.'))
    }),
  ]
}
