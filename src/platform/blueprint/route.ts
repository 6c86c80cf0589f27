import * as z from 'zod'
import type { Fault } from './fault.ts'
import { NAME, parametersIn, patternOf, type RoutePattern } from './route-pattern.ts'

/**
 * A line of `[routing]`: requests go to a slice as they are, or become calls of one of its methods.
 */
export type Route = RoutePattern & {
  /** The name of a slice of the blueprint. */
  readonly slice: string
  /** Undefined: the slice gets the requests themselves. */
  readonly call?: RoutedCall | undefined
  /** The slice gets the whole path, with the part before `/*`. */
  readonly keepsPrefix?: true | undefined
  /** The slice's redirects and cookie paths reach the client unchanged. */
  readonly skipsRewrite?: true | undefined
}

/**
 * `placeOrder(body)`. The parameters are parts of the path, then of the query; `body` is the JSON
 * that the client sends.
 */
export type RoutedCall = { readonly method: string; readonly parameters: readonly string[] }

/** The value of a line of `[routing]`. `"shop"` is short for `{ slice = "shop" }`. */
export const RouteSettings = z.preprocess(
  (given) => (typeof given === 'string' ? { slice: given } : given),
  z.strictObject(
    {
      /** Required. The slice that handles the requests. */
      slice: z.string('must be the name of a slice'),
      /** Forwards the full path, for an application that expects the prefix. */
      keepPrefix: z.boolean('must be true or false').default(false),
      /** Adds the prefix to the redirects, links and cookie paths in response headers. */
      rewrite: z.boolean('must be true or false').default(true),
    },
    { error: ({ code }) => (code === 'invalid_type' ? 'must be the name of a slice' : undefined) },
  ),
)

const WITHOUT_BODY = new Set(['GET', 'HEAD', 'OPTIONS'])

/**
 * Reads a line such as `"GET:/api/orders/{orderId}" = "get-order-status:getOrderStatus(orderId)"`.
 */
export function routeOf(
  key: string,
  { slice: target, keepPrefix, rewrite }: z.output<typeof RouteSettings>,
  names: readonly string[],
): Route | Fault {
  const refuse = (detail: string): Fault => ({ path: ['routing', key], detail })
  if (/^[A-Za-z]+:?\s+\S/.test(key)) {
    return refuse(`"${key}" has a space: write "${key.replace(/:?\s+/, ':')}"`)
  }
  const [, method, host, path = ''] = /^(?:([A-Za-z]+):)?([^/]+(?=\/))?(.*)$/s.exec(key) ?? []
  const pattern = patternOf({ method, host, path })
  if (!pattern.ok) return refuse(pattern.error)
  const [, slice = target, name, list = ''] = /^([^:]*):([^(]*)\((.*)\)$/s.exec(target) ?? []
  if (name === undefined && target.includes(':')) {
    return refuse(
      `"${target}" is not a valid method call: write "${target.split(':')[0]}:method(body)"`,
    )
  }
  if (!names.includes(slice)) {
    return refuse(`there is no slice "${slice}"; available: ${names.join(', ')}`)
  }
  const route = { ...pattern.value, slice, ...(!rewrite && { skipsRewrite: true as const }) }
  // Other routes have no prefix to remove.
  const keepsPrefix = keepPrefix && path.endsWith('/*') && path !== '/*'
  if (name === undefined) return keepsPrefix ? { ...route, keepsPrefix } : route
  const call = { method: name.trim(), parameters: list.split(',').map((it) => it.trim()) }
  if (list.trim() === '') call.parameters = []
  const fault = faultIn(call, route)
  return fault === undefined ? { ...route, call } : refuse(fault)
}

function faultIn(call: RoutedCall, { method, path }: Route) {
  const { parameters } = call
  const text = `${call.method}(${parameters.join(', ')})`
  const odd = [call.method, ...parameters].find((name) => !NAME.test(name))
  if (odd !== undefined) return `"${text}" is not a valid method call: "${odd}" is not a valid name`
  const twice = parameters.find((name, at) => parameters.indexOf(name) !== at)
  if (twice !== undefined) return `${text} has the parameter ${twice} twice`
  if (path.endsWith('/*'))
    return `a route to the method ${text} cannot use the wildcard path "${path}": use an exact path`
  const parts = parametersIn(path)
  if (parts.includes('body'))
    return `rename the path parameter {body} in "${path}": the name "body" is reserved for the request body`
  const unused = parts.find((name) => !parameters.includes(name))
  if (unused !== undefined)
    return `the path "${path}" contains {${unused}}, but the method ${text} has no parameter with that name`
  if (parameters.includes('body') && WITHOUT_BODY.has(method ?? '')) {
    return `a ${method} request has no body, but ${text} expects a body`
  }
  return undefined
}
