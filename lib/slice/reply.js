/** Converts a handler's result or error to an HTTP response. */
import { STATUS_CODES } from 'node:http'

/** @import { CallErrorKind } from './index-types.js' */
/** @import { CallError } from './index.js' */

/** An error response to a request: `throw new HttpError(409, 'the order was sent already')`. */
export class HttpError extends Error {
  /** @override */
  name = 'HttpError'
  /**
   * @readonly
   * @type {number}
   */
  status

  /**
   * @param {number} status
   * @param {string} message
   * @param {ErrorOptions} [options]
   */
  constructor(status, message, options) {
    super(message, options)
    this.status = status
  }

  /**
   * Matches by name, because the slice and the platform each bundle their own copy of this class.
   * @override
   * @param {unknown} value
   */
  static [Symbol.hasInstance](value) {
    return value instanceof Error && value.name === 'HttpError'
  }
}

/**
 * @param {unknown} value
 * @returns {Response}
 */
export function responseOf(value) {
  if (value instanceof Response) return value
  return value === undefined ? new Response(null, { status: 204 }) : Response.json(value)
}

/**
 * Returns a problem response in the format of RFC 9457.
 * @param {number} status
 * @param {string} detail
 * @param {{ headers?: Record<string, string>, kind?: string, errors?: object[] }} [options]
 * @returns {Response}
 */
export function problem(status, detail, { headers, ...extensions } = {}) {
  const title = STATUS_CODES[status]
  return Response.json(
    { type: 'about:blank', title, status, detail, ...extensions },
    { status, headers: { ...headers, 'Content-Type': 'application/problem+json' } },
  )
}

/**
 * Converts a handler's error to a response. Rethrows an error that is not meant for the client.
 * @param {unknown} cause
 * @returns {Response}
 */
export function refusalOf(cause) {
  if (cause instanceof HttpError) return problem(cause.status, cause.message)
  const error = /** @type {CallError} */ (cause)
  // Only the handler's own `CallError` goes to the client, not the error of a nested call.
  const isOwnError =
    cause instanceof Error && cause.name === 'CallError' && error.method === undefined
  const status = isOwnError ? STATUS_OF_KIND[error.kind] : undefined
  if (status === undefined) throw cause
  return problem(status, error.message, { kind: error.kind })
}

/**
 * The HTTP status of each error kind, the same as for method calls over HTTP.
 * @type {Partial<Record<CallErrorKind, number>>}
 */
const STATUS_OF_KIND = {
  'refused-input': 400,
  forbidden: 403,
  unknown: 404,
  'outcome-unknown': 502,
  overloaded: 503,
  'no-instance': 503,
  timeout: 504,
}
