/** From what a handler returns or throws to what the client gets. */
import { STATUS_CODES } from 'node:http'

/** @import { CallErrorKind } from './index-types.js' */
/** @import { CallError } from './index.js' */

/** Refuses a request: `throw new HttpError(409, 'the order was sent already')`. */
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
   * A slice contains this file, and so does the platform: each has a class of its own.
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
 * RFC 9457
 * @param {number} status
 * @param {string} detail
 * @param {{ headers?: Record<string, string>, kind?: string, errors?: object[] }} [options]
 * @returns {Response}
 */
export function problem(status, detail, { headers, ...more } = {}) {
  const title = STATUS_CODES[status]
  return Response.json(
    { type: 'about:blank', title, status, detail, ...more },
    { status, headers: { ...headers, 'Content-Type': 'application/problem+json' } },
  )
}

/**
 * Throws `cause` again when it is not meant for the client.
 * @param {unknown} cause
 * @returns {Response}
 */
export function refusalOf(cause) {
  if (cause instanceof HttpError) return problem(cause.status, cause.message)
  const error = /** @type {CallError} */ (cause)
  // An error of a call that the handler has made is not its answer.
  const isAnswer =
    cause instanceof Error && cause.name === 'CallError' && error.method === undefined
  const status = isAnswer ? STATUS_OF_KIND[error.kind] : undefined
  if (status === undefined) throw cause
  return problem(status, error.message, { kind: error.kind })
}

/**
 * As for calls over HTTP.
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
