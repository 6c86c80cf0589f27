/** The parts of a request that have schemas. */
import { HttpError } from './reply.js'

/** @import { PartReader, RequestPart } from './internal.js' */

/** Of JSON, as for calls. */
const JSON_BYTES_MAX = 4 * 1_024 * 1_024

/** @type {Record<RequestPart, PartReader>} */
export const READERS = {
  params: (_, { params }) => params,
  query: ({ url }) => valuesOf(new URL(url).searchParams),
  headers: ({ headers }) => Object.fromEntries(headers),
  cookies: ({ headers }) => cookiesIn(headers.get('cookie') ?? ''),
  body: (request, { bodyBytesMax = JSON_BYTES_MAX }) => jsonOf(request, bodyBytesMax),
}

/**
 * The request, with a body that fails when it has more bytes than this.
 * @param {Request} request
 * @param {number | undefined} bytesMax
 * @returns {Request}
 */
export function bounded(request, bytesMax) {
  if (bytesMax === undefined || request.body === null) return request
  checkLength(request, bytesMax)
  return new Request(request, { body: request.body.pipeThrough(limit(bytesMax)), duplex: 'half' })
}

/**
 * A name that is given several times has a list.
 * @param {URLSearchParams} pairs
 */
function valuesOf(pairs) {
  /** @type {Map<string, string | string[]>} */
  const values = new Map()
  for (const [name, value] of pairs) {
    const known = values.get(name)
    values.set(name, known === undefined ? value : [known, value].flat())
  }
  return Object.fromEntries(values)
}

/** @param {string} header */
function cookiesIn(header) {
  /** @type {Map<string, string>} */
  const cookies = new Map()
  for (const pair of header.split(';')) {
    const at = pair.indexOf('=')
    const name = pair.slice(0, at).trim()
    const value = pair
      .slice(at + 1)
      .trim()
      .replace(/^"(.*)"$/, '$1')
    // Of equal names, browsers send the one with the longest path first.
    if (at >= 0 && !cookies.has(name)) cookies.set(name, decoded(value) ?? value)
  }
  return Object.fromEntries(cookies)
}

/**
 * Undefined when it is wrongly encoded.
 * @param {string} text
 */
export function decoded(text) {
  try {
    return decodeURIComponent(text)
  } catch {
    return undefined
  }
}

/**
 * Undefined when there is none.
 * @param {Request} request
 * @param {number} bytesMax
 * @returns {Promise<unknown>}
 */
async function jsonOf(request, bytesMax) {
  const { headers } = request
  const type = headers.get('content-type')
  // Also keeps pages of other sites from sending it: a browser asks before it sends JSON.
  const isJson = type === null || /^application\/(?:[\w.+-]+\+)?json\s*(?:;|$)/i.test(type)
  if (!isJson || headers.has('content-encoding')) throw new HttpError(415, NO_JSON)
  const text = await textOf(request, bytesMax).catch((cause) => {
    throw cause instanceof HttpError
      ? cause
      : new HttpError(400, 'The request body was not received.')
  })
  if (text === '') return undefined
  if (type === null) throw new HttpError(415, NO_JSON)
  try {
    return JSON.parse(text)
  } catch (cause) {
    throw new HttpError(
      400,
      `the request body is not valid JSON: ${/** @type {Error} */ (cause).message}`,
    )
  }
}

const NO_JSON = 'The body must be uncompressed JSON, with "Content-Type: application/json".'

/**
 * @param {Request} request
 * @param {number} bytesMax
 */
async function textOf(request, bytesMax) {
  checkLength(request, bytesMax)
  // The server has seen to it that there is no more.
  if (request.headers.has('content-length') || request.body === null) return request.text()
  return new Response(request.body.pipeThrough(limit(bytesMax))).text()
}

/**
 * @param {Request} request
 * @param {number} bytesMax
 */
function checkLength({ headers }, bytesMax) {
  if (Number(headers.get('content-length')) > bytesMax) throw tooLarge(bytesMax)
}

/**
 * @param {number} bytesMax
 * @returns {TransformStream<Uint8Array, Uint8Array>}
 */
function limit(bytesMax) {
  let bytes = 0
  return new TransformStream({
    transform(piece, stream) {
      bytes += piece.byteLength
      if (bytes > bytesMax) throw tooLarge(bytesMax)
      stream.enqueue(piece)
    },
  })
}

/** @param {number} bytesMax */
function tooLarge(bytesMax) {
  return new HttpError(413, `The body is larger than ${bytesMax} bytes.`)
}
