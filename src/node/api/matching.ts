/** Which requests an endpoint takes. */
import { API_ROOT, type Endpoint, PATH_PARAMETER, rightsOf } from '../../api-types/endpoint.ts'
import type { Exchange, Principal } from '../../slice/index.ts'
import { isAllowed } from '../access/rights.ts'

/** The decoded parameters of a path. */
export type Params = Readonly<Record<string, string>>

export function mayUse(principal: Principal, endpoint: Endpoint, params: Params): boolean {
  return rightsOf(endpoint).some((right) => isAllowed(principal, right, params))
}

/** HEAD is served by the route of GET. */
export function methodOf({ request: { method = '' } }: Exchange): string {
  return method === 'HEAD' ? 'GET' : method
}

/** Released versions ignore slashes at the end of these paths, so scripts may rely on that. */
const IGNORES_END_SLASHES =
  /^\/(?:artifacts|audit|blueprints|caches|instances|maps|mirror|repositories|routes|secrets|services)\b/

/** The path in Hono's syntax. */
export function patternsOf({ path }: Endpoint): string[] {
  const pattern = `${API_ROOT}${path}`.replace(PATH_PARAMETER, (_, name, quantifier) =>
    quantifier === '' ? `:${name}` : `:${name}{.${quantifier}}`,
  )
  const isLenient = IGNORES_END_SLASHES.test(path) && !pattern.endsWith('}')
  return isLenient ? [pattern, `${pattern}/:_slashes{/*}`] : [pattern]
}
