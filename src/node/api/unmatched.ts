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

/** Explains why none of the endpoints took a request: a missing right, the method, or the path. */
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
    const matching = byPath.match('ALL', path)[0].map(([endpoint]) => endpoint)
    const usable = (endpoint: Endpoint) => mayUse(principal, endpoint, {})
    if (matching.length > 0) {
      const methods = new Set<string>(matching.map(({ method }) => method))
      const meant = matching.find(({ method }) => method === methodOf(exchange))
      if (meant !== undefined) return lacksRight(principal, meant)
      if (!matching.some(usable)) return challengeOf(principal)
      return methodNotAllowed([...methods].join(', ').replace('GET', 'GET, HEAD'))
    }
    const { nearby, depth } = nearestTo(path, endpoints)
    const mayKnow =
      depth > ROOT_DEPTH ? nearby.some(usable) : isAllowed(principal, 'read:somewhere', {})
    if (!mayKnow) return challengeOf(principal)
    const paths = nearby
      .filter((endpoint) => !endpoint.isInternal || usable(endpoint))
      .map((endpoint) => segmentsOf(endpoint).slice(0, Math.max(depth, ROOT_DEPTH) + 1))
      .map((segments) => segments.join('/').replace(PATH_PARAMETER, '<$1>'))
    return notFound(`Available paths: ${[...new Set(paths)].sort().join(', ')}.`)
  }
}

const ROOT_DEPTH = API_ROOT.split('/').length

/** The endpoints that share the most leading segments with the path, and how many those are. */
function nearestTo(path: string, endpoints: readonly Endpoint[]) {
  const segments = path.split('/')
  const depthOf = (endpoint: Endpoint) => {
    const own = segmentsOf(endpoint)
    const differsAt = own.findIndex((segment, at) => segment !== segments[at])
    return differsAt === -1 ? own.length : differsAt
  }
  const depth = Math.max(...endpoints.map(depthOf))
  return { nearby: endpoints.filter((endpoint) => depthOf(endpoint) === depth), depth }
}

function segmentsOf({ path }: Endpoint): string[] {
  return `${API_ROOT}${path}`.split('/')
}

/** Names the right of the route, if it is one that can be granted. */
function lacksRight(principal: Principal, endpoint: Endpoint): ApiRefusal {
  const refusal = challengeOf(principal)
  const named = rightsOf(endpoint).flatMap((right) => GRANTABLE[right] ?? [])
  if (principal.isAnonymous || named.length === 0) return refusal
  const hint = limitHint(tokenLimitOn(principal, endpoint))
  const detail = `${refusal.problem.detail} It needs permission to ${named.join(' or ')}.${hint}`
  return { ...refusal, problem: { ...refusal.problem, detail } }
}

function tokenLimitOn(principal: Principal, endpoint: Endpoint): string | undefined {
  const rights: readonly string[] = rightsOf(endpoint)
  const action = ACTIONS.find((it) => rights.includes(it) || rights.includes(`${it}:somewhere`))
  return action && principal.explainLimit?.({ action })
}

const GRANTABLE: Partial<Record<Right, string>> = {
  administer: 'administer',
  read: 'read everything',
  'read:somewhere': 'read',
  deploy: 'deploy everything',
  'deploy:somewhere': 'deploy',
  'delete:somewhere': 'delete',
}
