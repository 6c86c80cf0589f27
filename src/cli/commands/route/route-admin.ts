import * as api from '../../../api-types/routes.ts'
import { err, ok } from '../../../base/result.ts'
import { callApi } from '../../../client/api.ts'
import { badUsage, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { routeText } from '../../../platform/blueprint/index.ts'
import { plainTable } from '../../output/table.ts'
import type { Outcome, Session } from '../../session/session.ts'

/** The routes of all blueprints. */
export function listRoutes({ server }: Session) {
  return callApi(server, api.listRoutes)
}

/** `aether route list shop` */
export async function list(blueprint: string | undefined, session: Session): Outcome {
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
    calleeOf(route),
    countOf(route),
    originOf(route),
  ])
  const none = 'No routes yet. To add one, see docs/platform/routing.md.'
  const text = plainTable(['route', 'goes to', 'instances', 'from'], rows)
  return ok({ data: { routes }, text: routes.length === 0 ? none : text })
}

/** `aether route test GET /api/orders/7 --host shop.example` */
export async function test(
  method: string,
  path: string,
  host: string | undefined,
  { server }: Session,
): Outcome {
  if (!/^(?:\/|https?:\/\/)/i.test(path)) {
    const example = 'Example: aether route test GET /api/orders/7'
    return err(badUsage(`"${path}" is neither a path nor a URL`, example))
  }
  const tested = await callApi(server, api.testRoute, { query: { method, path, host } })
  if (!tested.ok) return tested
  const { others, refusal } = tested.value
  const rows = others.map((route) => [routeText(route), calleeOf(route), REASONS[route.why]])
  const lines = describe(tested.value).map(plain)
  if (rows.length > 0) lines.push('', plainTable(['other routes', 'go to', 'why not'], rows))
  return ok({ data: tested.value, text: lines.join('\n'), exitCode: refusal === undefined ? 0 : 1 })
}

const REASONS: Readonly<Record<api.RouteTest['others'][0]['why'], string>> = {
  'less-specific': 'less specific',
  'other-method': 'another method',
  superseded: 'superseded by another route that matches the same requests',
}

function describe({ method, path, host = '', route, refusal }: api.RouteTest): readonly string[] {
  const request = `${method} ${host}${path}`
  if (route === undefined) {
    const reason =
      refusal === 405 ? 'this path has routes only for other HTTP methods' : 'no route matches'
    return [`${request} returns ${refusal === 405 ? 405 : 404}: ${reason}`]
  }
  const by = `via ${routeText(route)}, ${originOf(route)}`
  if (refusal !== undefined) {
    return [
      `${request} returns 503: ${calleeOf(route)} has no healthy instance. The request is routed ${by}`,
    ]
  }
  const { instances, canary } = route
  const others = canary ? `, and ${canary.percent}% by ${canary.instances.join(', ')}` : ''
  return [
    `${request} goes to ${calleeOf(route)} ${by}`,
    `served by ${instances.join(', ')}${others}`,
  ]
}

function countOf({ instances, canary }: api.ListedRoute): string {
  const others = canary ? ` and ${canary.instances.length} for ${canary.percent}%` : ''
  return `${instances.length}${others}`
}

function calleeOf({ blueprint, slice, call }: api.ListedRoute): string {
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
