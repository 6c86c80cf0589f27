import { err, ok, type Result } from '../../base/result.ts'

/** Which requests a route takes. */
export type RoutePattern = {
  /** Undefined: any. */
  readonly method?: string | undefined
  /**
   * A name in lower case; `*.shop.example` is every name that ends in `.shop.example`. Undefined:
   * any.
   */
  readonly host?: string | undefined
  /**
   * `/shop/*` is everything below `/shop`; without the star it is this path alone, in which
   * `{orderId}` stands for any one part.
   */
  readonly path: string
}

const METHODS = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS']

/** The pattern in the form that all routes have, or what is wrong with it. */
export function patternOf({ method, host, path }: RoutePattern): Result<RoutePattern, string> {
  if (method !== undefined && !METHODS.includes(method.toUpperCase())) {
    return err(`"${method}" is not a method; use one of ${METHODS.join(', ')}`)
  }
  const name = host === undefined ? undefined : hostOf(host)
  if (name !== undefined && !HOST.test(name)) {
    return err(
      `"${host}" is not a valid host: write "shop.example" without a port, or "*.shop.example" for all subdomains`,
    )
  }
  if (!/^\/(?:[^*?#\s\p{Cc}]*|(?:[^*?#\s\p{Cc}]*\/)?\*)$/u.test(path) || !path.isWellFormed()) {
    return err(`"${path}" is not a valid path: write "/shop", or "/shop/*" to match all subpaths`)
  }
  const parts = parametersIn(path)
  if (!parts.every((part) => NAME.test(part)) || /[{}]/.test(path.replace(PARAMETER, ''))) {
    return err(`"${path}" is not a valid path: write "/orders/{id}" to match one segment`)
  }
  if (parts.length > 0 && path.endsWith('/*')) {
    return err(`"${path}" has both {} and *: write "${path.replace(/\{.*/, '*')}"`)
  }
  return ok({ method: method?.toUpperCase(), host: name, path })
}

/**
 * As clients send it: names with other letters than those of ASCII have an encoding of their own
 * (RFC 5891).
 */
function hostOf(host: string): string {
  const name = host.toLowerCase().replace(/\.$/, '')
  const [, star = '', rest = ''] = /^(\*\.)?(.*)$/s.exec(name) ?? []
  if (!/^[\p{L}\p{M}\p{N}.-]+$/u.test(rest) || /^[\x21-\x7e]+$/.test(rest)) return name
  try {
    return star + new URL(`http://${rest}`).hostname
  } catch {
    return name
  }
}

const LABEL = '[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?'
/** RFC 1123 §2.1 */
const HOST = new RegExp(`^(?=.{1,253}$)(?:\\*\\.)?${LABEL}(?:\\.${LABEL})*$`)

/** The names of parameters and methods. */
export const NAME = /^[A-Za-z_][\w-]*$/

/** The names in braces. */
export function parametersIn(path: string): readonly string[] {
  return [...path.matchAll(PARAMETER)].map(([_, name = '']) => name)
}

const PARAMETER = /(?<=\/)\{([^{}/]*)\}(?=\/|$)/g

/** Equal for patterns that take the same requests: the names of parameters make no difference. */
export function routeKey({ path, ...pattern }: RoutePattern): string {
  return routeText({ ...pattern, path: path.replace(PARAMETER, '{}') })
}

/** As `[routing]` has it: `GET:shop.example/api/*`. */
export function routeText({ method, host = '', path }: RoutePattern): string {
  return method === undefined ? host + path : `${method}:${host}${path}`
}
