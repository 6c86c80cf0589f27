import type { RequestTarget, RouteTable } from '../../slice/route-table/index.ts'

/** Header that tells the next router to match a request against this host's internal routes. */
export const INTERNAL_HEADER = 'aether-internal'

/** A request to the internal listener, whose path begins with the name of the calling blueprint. */
export type InternalRequest = {
  /** The host of the routes that the caller can reach. Undefined for an unknown blueprint. */
  readonly host: string | undefined
  /** The first path segment, with its leading slash. */
  readonly prefix: string
  /** The target without the prefix. */
  readonly target: RequestTarget
}

export function parseInternalRequest(
  target: RequestTarget,
  { internalHosts = {} }: Pick<RouteTable, 'internalHosts'>,
): InternalRequest {
  const end = target.path.indexOf('/', 1)
  const prefix = end < 0 ? target.path : target.path.slice(0, end)
  const caller = prefix.slice(1)
  return {
    host: Object.hasOwn(internalHosts, caller) ? internalHosts[caller] : undefined,
    prefix,
    target: { ...target, path: target.path.slice(prefix.length) || '/' },
  }
}
