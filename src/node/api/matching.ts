/** Matches requests to endpoints by permission, method and path. */
import { API_ROOT, type Endpoint, PATH_PARAMETER, rightsOf } from '../../api-types/endpoint.ts'
import type { Exchange, Principal } from '../../slice/index.ts'
import { isAllowed } from '../access/rights.ts'

/** Decoded path parameters. */
export type Params = Readonly<Record<string, string>>

export function mayUse(principal: Principal, endpoint: Endpoint, params: Params): boolean {
  return rightsOf(endpoint).some((right) => isAllowed(principal, right, params))
}

/** Returns the method to route by. HEAD requests use the GET route. */
export function methodOf({ request: { method = '' } }: Exchange): string {
  return method === 'HEAD' ? 'GET' : method
}

/** Paths on which released versions ignore trailing slashes. Scripts may rely on that. */
const IGNORES_TRAILING_SLASHES =
  /^\/(?:artifacts|audit|blueprints|caches|instances|maps|mirror|repositories|routes|secrets|services)\b/

/** Returns the endpoint's path patterns in Hono's syntax. */
export function patternsOf({ path }: Endpoint): string[] {
  const pattern = `${API_ROOT}${path}`.replace(PATH_PARAMETER, (_, name, quantifier) =>
    quantifier === '' ? `:${name}` : `:${name}{.${quantifier}}`,
  )
  // A final wildcard parameter already matches trailing slashes.
  const endsWithWildcard = pattern.endsWith('}')
  if (endsWithWildcard || !IGNORES_TRAILING_SLASHES.test(path)) return [pattern]
  return [pattern, `${pattern}/:_slashes{/*}`]
}
