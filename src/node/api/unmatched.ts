import { TrieRouter } from 'hono/router/trie-router'
import {
  API_ROOT,
  type Endpoint,
  PATH_PARAMETER,
  type Right,
  rightsOf,
} from '../../api-types/endpoint.ts'
import { challengeOf, limitHint } from '../../slice/challenge.http.ts'
import { ACTIONS, type Exchange, type Principal } from '../../slice/index.ts'
import { isAllowed } from '../access/rights.ts'
import { type ApiRefusal, methodNotAllowed, notFound } from './api-refusal.ts'
import { mayUse, methodOf, patternsOf } from './matching.ts'
import { pathOf } from './request.ts'

/**
 * Creates a function that returns the error for an unmatched request: a missing permission, a wrong
 * method or an unknown path.
 */
export function createExplainer(
  endpoints: readonly Endpoint[],
): (exchange: Exchange) => ApiRefusal {
  const byPath = new TrieRouter<Endpoint>()
  for (const endpoint of endpoints) {
    for (const pattern of patternsOf(endpoint)) byPath.add('ALL', pattern, endpoint)
  }
  return (exchange) => {
    const { principal } = exchange
    const path = pathOf(exchange)
    const [matches] = byPath.match('ALL', path)
    const matching = matches.map(([endpoint]) => endpoint)
    const isUsable = (endpoint: Endpoint) => mayUse(principal, endpoint, {})
    if (matching.length > 0) {
      const methods = new Set<string>(matching.map(({ method }) => method))
      const intended = matching.find(({ method }) => method === methodOf(exchange))
      if (intended !== undefined) return permissionDenied(principal, intended)
      if (!matching.some(isUsable)) return challengeOf(principal)
      return methodNotAllowed([...methods].join(', ').replace('GET', 'GET, HEAD'))
    }
    const { nearby, depth } = nearestTo(path, endpoints)
    const maySeePaths =
      depth > ROOT_DEPTH ? nearby.some(isUsable) : isAllowed(principal, 'read:somewhere', {})
    if (!maySeePaths) return challengeOf(principal)
    // List the paths up to the first segment in which they differ from the request.
    const segmentCount = Math.max(depth, ROOT_DEPTH) + 1
    const paths = nearby
      .filter((endpoint) => !endpoint.isInternal || isUsable(endpoint))
      .map((endpoint) => segmentsOf(endpoint).slice(0, segmentCount))
      .map((segments) => segments.join('/').replace(PATH_PARAMETER, '<$1>'))
    return notFound(`Available paths: ${[...new Set(paths)].sort().join(', ')}.`)
  }
}

const ROOT_DEPTH = API_ROOT.split('/').length

/**
 * Returns the endpoints that share the most leading segments with the path. `depth` is the number
 * of shared segments.
 */
function nearestTo(path: string, endpoints: readonly Endpoint[]) {
  const segments = path.split('/')
  const depthOf = (endpoint: Endpoint) => {
    const endpointSegments = segmentsOf(endpoint)
    const differsAt = endpointSegments.findIndex((segment, at) => segment !== segments[at])
    return differsAt === -1 ? endpointSegments.length : differsAt
  }
  const depth = Math.max(...endpoints.map(depthOf))
  return { nearby: endpoints.filter((endpoint) => depthOf(endpoint) === depth), depth }
}

function segmentsOf({ path }: Endpoint): string[] {
  return `${API_ROOT}${path}`.split('/')
}

/** Returns the error for a missing permission. It names the permission if it can be granted. */
function permissionDenied(principal: Principal, endpoint: Endpoint): ApiRefusal {
  const refusal = challengeOf(principal)
  const needed = rightsOf(endpoint).flatMap((right) => GRANTABLE[right] ?? [])
  if (principal.isAnonymous || needed.length === 0) return refusal
  const hint = limitHint(tokenLimitOn(principal, endpoint))
  const detail = `${refusal.problem.detail} It needs permission to ${needed.join(' or ')}.${hint}`
  return { ...refusal, problem: { ...refusal.problem, detail } }
}

function tokenLimitOn(principal: Principal, endpoint: Endpoint): string | undefined {
  const rights: readonly string[] = rightsOf(endpoint).map((it) => (it === 'monitor' ? 'read' : it))
  const action = ACTIONS.find(
    (name) => rights.includes(name) || rights.includes(`${name}:somewhere`),
  )
  return action && principal.explainLimit?.({ action })
}

const GRANTABLE: Partial<Record<Right, string>> = {
  administer: 'administer',
  read: 'read everything',
  monitor: 'read everything',
  'read:somewhere': 'read',
  deploy: 'deploy everything',
  'deploy:somewhere': 'deploy',
  'delete:somewhere': 'delete',
}
