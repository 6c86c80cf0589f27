import * as api from '../../../api-types/routes.ts'
import { err, ok } from '../../../base/result.ts'
import { callApi } from '../../../client/api.ts'
import { badUsage, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { routeText } from '../../../platform/blueprint/index.ts'
import { plainTable } from '../../output/table.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { certificateLines, fetchCertificates } from './certificates.ts'

/** Fetches the routes of all blueprints. */
export function listRoutes({ server }: Session) {
  return callApi(server, api.listRoutes)
}

/** Implements `aether route list`. */
export async function list(blueprint: string | undefined, session: Session): CommandOutcome {
  const listed = await listRoutes(session)
  if (!listed.ok) return listed
  const all = listed.value.routes
  const routes = all.filter((route) => blueprint === undefined || route.blueprint === blueprint)
  if (routes.length === 0 && blueprint !== undefined) {
    const names = [...new Set(all.map((route) => route.blueprint))]
    const others =
      names.length === 0
        ? 'this server has no routes at all'
        : `blueprints with routes: ${names.join(', ')}`
    return err(refused(`${blueprint} has no routes; ${others}`))
  }
  const rows = routes.map((route) => [
    routeText(route),
    targetOf(route),
    instanceCountOf(route),
    originOf(route),
  ])
  const emptyText = 'No routes yet. To add one, see docs/platform/routing.md.'
  const table = plainTable(['route', 'goes to', 'instances', 'from'], rows)
  const certificates = await fetchCertificates(session, blueprint)
  if (!certificates.ok) return certificates
  const lines = [routes.length === 0 ? emptyText : table, ...certificateLines(certificates.value)]
  return ok({ data: { routes, certificates: certificates.value }, text: lines.join('\n') })
}

/** Implements `aether route test`. Exits with 1 if the router would not serve the request. */
export async function test(
  method: string,
  path: string,
  host: string | undefined,
  { server }: Session,
): CommandOutcome {
  if (!/^(?:\/|https?:\/\/)/i.test(path)) {
    const example = 'Example: aether route test GET /api/orders/7'
    return err(badUsage(`"${path}" is neither a path nor a URL`, example))
  }
  const tested = await callApi(server, api.testRoute, { query: { method, path, host } })
  if (!tested.ok) return tested
  const { others, refusal } = tested.value
  const rows = others.map((route) => [routeText(route), targetOf(route), REASONS[route.why]])
  const lines = describeRouteTest(tested.value).map(plain)
  if (rows.length > 0) lines.push('', plainTable(['other routes', 'go to', 'why not'], rows))
  return ok({ data: tested.value, text: lines.join('\n'), exitCode: refusal === undefined ? 0 : 1 })
}

const REASONS: Readonly<Record<api.RouteTest['others'][0]['why'], string>> = {
  'less-specific': 'less specific',
  'other-method': 'another method',
  'other-environment': 'the host belongs to another environment',
  superseded: 'superseded by another route that matches the same requests',
}

function describeRouteTest({
  method,
  path,
  host = '',
  route,
  refusal,
}: api.RouteTest): readonly string[] {
  const request = `${method} ${host}${path}`
  if (route === undefined) {
    if (refusal === 405) {
      return [`${request} returns 405: this path has routes only for other HTTP methods`]
    }
    return [`${request} returns 404: no route matches`]
  }
  const via = `via ${routeText(route)}, ${originOf(route)}`
  if (refusal === 404) {
    return [`${request} returns 404: the router does not publish the metrics of ${targetOf(route)}`]
  }
  if (refusal !== undefined) {
    return [
      `${request} returns 503: ${targetOf(route)} has no healthy instance. The request is routed ${via}`,
    ]
  }
  const { instances, canary } = route
  const canaryText = canary ? `, and ${canary.percent}% by ${canary.instances.join(', ')}` : ''
  return [
    `${request} goes to ${targetOf(route)} ${via}`,
    `served by ${instances.join(', ')}${canaryText}`,
  ]
}

function instanceCountOf({ instances, canary }: api.ListedRoute): string {
  const canaryText = canary ? ` and ${canary.instances.length} for ${canary.percent}%` : ''
  return `${instances.length}${canaryText}`
}

function targetOf({ blueprint, slice, call }: api.ListedRoute): string {
  const method = call === undefined ? '' : `:${call.method}(${call.parameters.join(', ')})`
  return `${blueprint}/${slice}${method}`
}

function originOf(route: api.ListedRoute): string {
  const parts = [route.source === 'registered' ? 'registered' : '[routing]']
  if (route.keepsPrefix) parts.push('keeps its prefix')
  if (route.skipsRewrite) parts.push('no rewriting')
  if (route.isSticky) parts.push('sticky')
  if (route.isSuperseded) parts.push('superseded')
  return parts.join(', ')
}
