import { err, ok, type Result } from '../../base/result.ts'

/** The criteria by which a route matches requests. */
export type RoutePattern = {
  /** HTTP method. Undefined matches any method. */
  readonly method?: string | undefined
  /**
   * Lowercase host name. `*.shop.example` matches every name that ends in `.shop.example`.
   * Undefined matches any host.
   */
  readonly host?: string | undefined
  /**
   * Path pattern. `/shop/*` matches everything below `/shop`. A pattern without `*` matches the
   * exact path, where a parameter such as `{orderId}` matches one segment.
   */
  readonly path: string
}

const METHODS = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS']

/** Validates and normalizes a pattern. Returns an error message if it is invalid. */
export function patternOf({ method, host, path }: RoutePattern): Result<RoutePattern, string> {
  if (method !== undefined && !METHODS.includes(method.toUpperCase())) {
    return err(`"${method}" is not a method; use one of ${METHODS.join(', ')}`)
  }
  const name = host === undefined ? undefined : normalizeHost(host)
  if (name !== undefined && !HOST.test(name)) {
    return err(
      `"${host}" is not a valid host: write "shop.example" without a port, or "*.shop.example" for all subdomains`,
    )
  }
  if (!PATH.test(path) || !path.isWellFormed()) {
    return err(`"${path}" is not a valid path: write "/shop", or "/shop/*" to match all subpaths`)
  }
  const parameters = parametersIn(path)
  const hasStrayBraces = /[{}]/.test(path.replace(PARAMETER, ''))
  if (!parameters.every((parameter) => NAME.test(parameter)) || hasStrayBraces) {
    return err(`"${path}" is not a valid path: write "/orders/{id}" to match one segment`)
  }
  if (parameters.length > 0 && path.endsWith('/*')) {
    return err(`"${path}" has both {} and *: write "${path.replace(/\{.*/, '*')}"`)
  }
  return ok({ method: method?.toUpperCase(), host: name, path })
}

/**
 * Normalizes a host name to the form that clients send: lowercase, with non-ASCII names in Punycode
 * (RFC 5891).
 */
function normalizeHost(host: string): string {
  const name = host.toLowerCase().replace(/\.$/, '')
  const [, wildcard = '', domain = ''] = /^(\*\.)?(.*)$/s.exec(name) ?? []
  const hasOnlyNameCharacters = /^[\p{L}\p{M}\p{N}.-]+$/u.test(domain)
  const isAscii = /^[\x21-\x7e]+$/.test(domain)
  if (!hasOnlyNameCharacters || isAscii) return name
  try {
    return wildcard + new URL(`http://${domain}`).hostname
  } catch {
    return name
  }
}

/** An absolute path without a query, fragment or whitespace. `*` may only be the last segment. */
const PATH = /^\/(?:[^*?#\s\p{Cc}]*|(?:[^*?#\s\p{Cc}]*\/)?\*)$/u

const LABEL = '[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?'
/** Host name syntax of RFC 1123 §2.1, with an optional leading wildcard. */
const HOST = new RegExp(`^(?=.{1,253}$)(?:\\*\\.)?${LABEL}(?:\\.${LABEL})*$`)

/** Pattern for parameter and method names. */
export const NAME = /^[A-Za-z_][\w-]*$/

/** Returns the names of a path's `{parameter}` segments. */
export function parametersIn(path: string): readonly string[] {
  return [...path.matchAll(PARAMETER)].map(([_, name = '']) => name)
}

const PARAMETER = /(?<=\/)\{([^{}/]*)\}(?=\/|$)/g

/**
 * Returns a key that is equal for patterns that match the same requests. Parameter names are
 * ignored.
 */
export function routeKey({ path, ...pattern }: RoutePattern): string {
  return routeText({ ...pattern, path: path.replace(PARAMETER, '{}') })
}

/** Formats a pattern as in `[routing]`, such as `GET:shop.example/api/*`. */
export function routeText({ method, host = '', path }: RoutePattern): string {
  return method === undefined ? host + path : `${method}:${host}${path}`
}
