import * as z from 'zod'
import { isInternalHost } from '../../base/internal-host.ts'
import type { Fault } from './fault.ts'
import { NAME, parametersIn, patternOf, type RoutePattern, routeText } from './route-pattern.ts'

/**
 * A line of `[routing]`. Matching requests are either forwarded to a slice or converted into calls
 * of one of its methods.
 */
export type Route = RoutePattern & {
  /** Name of the target slice, in the same blueprint. */
  readonly slice: string
  /** The method to call. If undefined, requests are forwarded to the slice as HTTP. */
  readonly call?: RoutedCall | undefined
  /** Whether the slice receives the full path, including the prefix before `/*`. */
  readonly keepsPrefix?: true | undefined
  /** Whether the slice's redirects and cookie paths reach the client unchanged. */
  readonly skipsRewrite?: true | undefined
}

/**
 * A method call such as `placeOrder(body)`. Parameters are looked up in the path, then in the
 * query. `body` is the JSON request body.
 */
export type RoutedCall = { readonly method: string; readonly parameters: readonly string[] }

/** The service that blueprints normally require for their routes. */
export const BUNDLED_ROUTER = 'http-routing'

/** The value of a line of `[routing]`. `"shop"` is short for `{ slice = "shop" }`. */
export const RouteSettings = z.preprocess(
  (value) => (typeof value === 'string' ? { slice: value } : value),
  z.strictObject(
    {
      /** Required. The slice that handles the requests. */
      slice: z.string('must be the name of a slice'),
      /** Forwards the full path, for an application that expects the prefix. */
      keepPrefix: z.boolean('must be true or false').default(false),
      /** Adds the prefix to the redirects, links and cookie paths in response headers. */
      rewrite: z.boolean('must be true or false').default(true),
      /** Serves the route only at `AETHER_INTERNAL_URL`, for programs of the same environment. */
      internal: z.boolean('must be true or false').default(false),
    },
    { error: ({ code }) => (code === 'invalid_type' ? 'must be the name of a slice' : undefined) },
  ),
)

const METHODS_WITHOUT_BODY = new Set(['GET', 'HEAD', 'OPTIONS'])

/** A routing key, `[method:][host]path`. Captures the three parts. */
const ROUTING_KEY = /^(?:([A-Za-z]+):)?([^/]+(?=\/))?(.*)$/s

/** A target that calls a method, `slice:method(parameters)`. Captures the three parts. */
const CALL_TARGET = /^([^:]*):([^(]*)\((.*)\)$/s

/**
 * Parses a line such as `"GET:/api/orders/{orderId}" = "get-order-status:getOrderStatus(orderId)"`.
 */
export function routeOf(
  key: string,
  { slice: target, keepPrefix, rewrite, internal }: z.output<typeof RouteSettings>,
  sliceNames: readonly string[],
): Route | Fault {
  const reject = (detail: string): Fault => ({ path: ['routing', key], detail })
  if (/^[A-Za-z]+:?\s+\S/.test(key)) {
    return reject(`"${key}" has a space: write "${key.replace(/:?\s+/, ':')}"`)
  }
  const [, method, host, path = ''] = ROUTING_KEY.exec(key) ?? []
  const pattern = patternOf({ method, host, path })
  if (!pattern.ok) return reject(pattern.error)
  if (internal && host !== undefined) {
    return reject(`an internal route cannot have a host: write "${key.replace(host, '')}"`)
  }
  const [, slice = target, callMethod, parameterList = ''] = CALL_TARGET.exec(target) ?? []
  if (callMethod === undefined && target.includes(':')) {
    return reject(
      `"${target}" is not a valid method call: write "${target.split(':')[0]}:method(body)"`,
    )
  }
  if (!sliceNames.includes(slice)) {
    return reject(`there is no slice "${slice}"; available: ${sliceNames.join(', ')}`)
  }
  const route = { ...pattern.value, slice, ...(!rewrite && { skipsRewrite: true as const }) }
  // Only a wildcard route below the root has a prefix to strip.
  const keepsPrefix = keepPrefix && path.endsWith('/*') && path !== '/*'
  if (callMethod === undefined) return keepsPrefix ? { ...route, keepsPrefix } : route
  const call = { method: callMethod.trim(), parameters: splitParameters(parameterList) }
  const error = validateCall(call, route)
  return error === undefined ? { ...route, call } : reject(error)
}

function splitParameters(list: string): string[] {
  if (list.trim() === '') return []
  return list.split(',').map((parameter) => parameter.trim())
}

/** Returns the key of a route's line in `[routing]`. */
export function routingKeyOf(route: RoutePattern): string {
  return routeText(isInternalHost(route.host) ? { ...route, host: undefined } : route)
}

/** Returns an error message if the call is invalid or does not fit its route. */
function validateCall(call: RoutedCall, { method, path }: Route): string | undefined {
  const { parameters } = call
  const text = `${call.method}(${parameters.join(', ')})`
  const invalidName = [call.method, ...parameters].find((name) => !NAME.test(name))
  if (invalidName !== undefined)
    return `"${text}" is not a valid method call: "${invalidName}" is not a valid name`
  const duplicate = parameters.find((name, index) => parameters.indexOf(name) !== index)
  if (duplicate !== undefined) return `${text} has the parameter ${duplicate} twice`
  if (path.endsWith('/*'))
    return `a route to the method ${text} cannot use the wildcard path "${path}": use an exact path`
  const pathParameters = parametersIn(path)
  if (pathParameters.includes('body'))
    return `rename the path parameter {body} in "${path}": the name "body" is reserved for the request body`
  const unused = pathParameters.find((name) => !parameters.includes(name))
  if (unused !== undefined)
    return `the path "${path}" contains {${unused}}, but the method ${text} has no parameter with that name`
  if (parameters.includes('body') && METHODS_WITHOUT_BODY.has(method ?? '')) {
    return `a ${method} request has no body, but ${text} expects a body`
  }
  return undefined
}
