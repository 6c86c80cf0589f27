/** Builders for the HTTP routes that a slice registers. */
import { domainToASCII } from 'node:url'
import { bytesOf, msOf } from './quantity.js'
import { HttpError, problem, refusalOf, responseOf } from './reply.js'
import { READERS, withBodyLimit } from './request-parts.js'

/** @import { Schema } from './index-types.js' */
/** @import { RequestPart, Validation } from './internal.js' */
/** @import { Handler, Route, RouteBuilders, RouteOptions } from './route-types.js' */

/**
 * Defines HTTP routes: `route.get('/api/orders/{orderId}', ({ params }) => …)`. In a path, `{name}`
 * matches any one segment, and `/shop/*` matches `/shop` and everything below it. Register routes
 * with `context.http.register`.
 * @type {RouteBuilders}
 */
export const route = {
  get: builderFor('GET'),
  head: builderFor('HEAD'),
  post: builderFor('POST'),
  put: builderFor('PUT'),
  patch: builderFor('PATCH'),
  delete: builderFor('DELETE'),
  options: builderFor('OPTIONS'),
  all: builderFor(undefined),
}

/**
 * @param {string | undefined} method
 * @returns {(path: string, ...args: unknown[]) => Route}
 */
function builderFor(method) {
  return (...args) => createRoute(method, ...args)
}

/** @type {(string | undefined)[]} */
const METHODS_WITHOUT_BODY = ['GET', 'HEAD', 'OPTIONS']

/**
 * @param {string | undefined} method
 * @param {string} rawPath
 * @param {unknown[]} args
 * @returns {Route}
 */
function createRoute(method, rawPath, ...args) {
  const [options, handler] = /** @type {[RouteOptions, Handler<object>]} */ (
    args.length > 1 ? args : [{}, args[0]]
  )
  const path = normalizePath(rawPath)
  const { host, timeout, maxBody, ...schemas } = options
  const limits = { timeoutMs: msOf(timeout), bodyBytesMax: bytesOf(maxBody) }
  const definition = { method, path, host: host && domainToASCII(host), ...limits }
  /** @param {string} reason */
  const invalid = (reason) => new TypeError(`${method ?? 'any method'} ${path}: ${reason}`)
  if (typeof handler !== 'function') throw invalid('the last argument must be the handler function')
  const unknownOption = Object.keys(schemas).find((key) => !Object.hasOwn(READERS, key))
  if (unknownOption !== undefined)
    throw invalid(`unknown option '${unknownOption}'; valid options: ${OPTION_NAMES}`)
  if (definition.host === '') throw invalid(`'${host}' is not a host name such as 'shop.example'`)
  if (timeout !== undefined && limits.timeoutMs === undefined)
    throw invalid(`'${timeout}' is not a duration such as '2s'`)
  if (maxBody !== undefined && limits.bodyBytesMax === undefined)
    throw invalid(`'${maxBody}' is not a size such as '1MB'`)
  if (schemas.body !== undefined && METHODS_WITHOUT_BODY.includes(method))
    throw invalid(`a body schema is not allowed, because ${method} requests have no body`)
  /** @type {Route['answer']} */
  const run = async (request, params) => {
    const { input, errors } = await readInput(schemas, request, params, limits.bodyBytesMax)
    if (errors.length > 0) return validationProblem(errors)
    return responseOf(await handler(input))
  }
  /** @type {Route['answer']} */
  const answer = (request, params) =>
    withTimeout(limits.timeoutMs, run(request, params)).catch(refusalOf)
  return { ...definition, answer }
}

const OPTION_NAMES = [...Object.keys(READERS), 'host', 'timeout', 'maxBody'].join(', ')

/**
 * Validates a path, and normalizes `/orders/:id` to the platform's form `/orders/{id}`.
 * @param {string} rawPath
 */
function normalizePath(rawPath) {
  const path = rawPath.replace(/(?<=\/):(\w+)(?=\/|$)/g, '{$1}')
  const withoutParameters = path.replace(/(?<=\/)\{[A-Za-z_][\w-]*\}(?=\/|$)/g, '')
  // The rest must be literal segments, optionally followed by a final `*` segment.
  const isValid = /^\/(?:[^*?#\s{}]*|(?:[^*?#\s{}]*\/)?\*)$/.test(withoutParameters)
  const mixesParametersAndWildcard = withoutParameters !== path && path.endsWith('*')
  if (isValid && !mixesParametersAndWildcard) return path
  const forms =
    '"/orders", "/orders/{id}" to match one segment, or "/orders/*" to match all subpaths'
  throw new TypeError(`"${rawPath}" is not a valid route path: write ${forms}`)
}

/**
 * Reads and validates the request's parts. Returns the handler's input and the validation errors.
 * @param {Pick<RouteOptions, RequestPart>} schemas
 * @param {Request} request
 * @param {Record<string, string>} params
 * @param {number | undefined} bodyBytesMax
 */
async function readInput(schemas, request, params, bodyBytesMax) {
  const isBodyRead = schemas.body !== undefined
  /** @type {Record<string, unknown>} */
  const input = { request: isBodyRead ? request : withBodyLimit(request, bodyBytesMax), params }
  const errors = []
  for (const [part, schema] of /** @type {[RequestPart, Schema][]} */ (Object.entries(schemas))) {
    const rawValue = await READERS[part](request, { params, bodyBytesMax })
    /** @type {Validation} */
    const { value, issues = [] } = await schema['~standard'].validate(rawValue)
    input[part] = value
    for (const { message, path = [] } of issues) {
      const keys = path.map((key) => (typeof key === 'object' ? key.key : key))
      errors.push({ field: [part, ...keys].join('.'), detail: message })
    }
  }
  return { input, errors }
}

/** @param {{ field: string, detail: string }[]} errors */
function validationProblem(errors) {
  const detail = errors.map(({ field, detail }) => `${field}: ${detail}`).join('; ')
  return problem(400, detail, { errors })
}

/**
 * @param {number | undefined} timeoutMs
 * @param {Promise<Response>} response
 */
async function withTimeout(timeoutMs, response) {
  if (timeoutMs === undefined) return response
  /** @type {NodeJS.Timeout | undefined} */
  let timer
  /** @type {Promise<never>} */
  const expired = new Promise((_, reject) => {
    const refusal = new HttpError(504, `The request timed out after ${timeoutMs} ms.`)
    timer = setTimeout(reject, timeoutMs, refusal)
  })
  return Promise.race([response, expired]).finally(() => clearTimeout(timer))
}
