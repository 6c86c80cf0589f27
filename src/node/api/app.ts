import { getOpenApi } from '../../api-types/node.ts'
import { ok } from '../../base/result.ts'
import type { Exchange } from '../../slice/index.ts'
import { type AdminService, adminRoutes } from './admin/admin-routes.ts'
import { withUnknownPathAdvice } from './admin/outdated-service.ts'
import { openApiDocument } from './openapi.ts'
import { pathOf } from './request.ts'
import { type Route, route } from './route.ts'
import { type ApiParts, routeTable } from './route-table.ts'
import { type AuditLog, createRouter } from './router.ts'
import { auditActionsRoute } from './routes/audit.ts'
import { createExplainer } from './unmatched.ts'

/**
 * Creates the request handler of the management API. The node's own routes are fixed and take
 * precedence. Service routes are built on first use, and rebuilt when the services change.
 */
export function createApi(parts: ApiParts): (exchange: Exchange) => Promise<void> {
  const audit: AuditLog = (entry) => parts.auditor.record(entry)
  const routes: Route[] = [
    ...routeTable(parts),
    auditActionsRoute(() => serviceApi().endpoints),
    route(getOpenApi, () => ok(openApiDocument(serviceApi().endpoints, parts.version))),
  ]
  const nodeEndpoints = routes.map(({ endpoint }) => endpoint)
  const build = (services: readonly AdminService[]) => {
    const serviceRoutes = adminRoutes(services, parts.platform.stopping)
    const endpoints = [...nodeEndpoints, ...serviceRoutes.map(({ endpoint }) => endpoint)]
    const explain = createExplainer(endpoints)
    const outdated = services.flatMap((service) => service.outdated ?? [])
    const otherwise = (exchange: Exchange) =>
      withUnknownPathAdvice(explain(exchange), pathOf(exchange), outdated)
    return { services, endpoints, serve: createRouter({ routes: serviceRoutes, audit, otherwise }) }
  }
  let built: ReturnType<typeof build> | undefined
  const serviceApi = () => {
    const services = parts.adminServices()
    if (built === undefined || !areSameServices(built.services, services)) built = build(services)
    return built
  }
  return createRouter({ routes, audit, otherwise: (exchange) => serviceApi().serve(exchange) })
}

function areSameServices(a: readonly AdminService[], b: readonly AdminService[]): boolean {
  const isSame = ({ name, methods }: AdminService, index: number) =>
    name === b[index]?.name && methods === b[index].methods
  return a.length === b.length && a.every(isSame)
}
