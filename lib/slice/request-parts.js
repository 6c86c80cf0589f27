/** Readers for the parts of a request that a route can validate with schemas. */
import { HttpError } from './reply.js'

/** @import { PartReader, RequestPart } from './internal.js' */

/** Default size limit of a JSON body, the same as for method calls. */
const JSON_BYTES_MAX = 4 * 1_024 * 1_024

/** @type {Record<RequestPart, PartReader>} */
export const READERS = {
  params: (_, { params }) => params,
  query: ({ url }) => parseQuery(new URL(url).searchParams),
  headers: ({ headers }) => Object.fromEntries(headers),
  cookies: ({ headers }) => parseCookies(headers.get('cookie') ?? ''),
  body: (request, { bodyBytesMax = JSON_BYTES_MAX }) => readJson(request, bodyBytesMax),
}

/**
 * Returns the request with a body stream that fails if it exceeds `bytesMax`.
 * @param {Request} request
 * @param {number | undefined} bytesMax
 * @returns {Request}
 */
export function withBodyLimit(request, bytesMax) {
  if (bytesMax === undefined || request.body === null) return request
  checkLength(request, bytesMax)
  return new Request(request, {
    body: request.body.pipeThrough(limitingStream(bytesMax)),
    duplex: 'half',
  })
}

/**
 * Converts query parameters to an object. A repeated name gets an array of values.
 * @param {URLSearchParams} pairs
 */
function parseQuery(pairs) {
  /** @type {Map<string, string | string[]>} */
  const values = new Map()
  for (const [name, value] of pairs) {
    const previous = values.get(name)
    values.set(name, previous === undefined ? value : [previous, value].flat())
  }
  return Object.fromEntries(values)
}

/** @param {string} header */
function parseCookies(header) {
  /** @type {Map<string, string>} */
  const cookies = new Map()
  for (const pair of header.split(';')) {
    const separator = pair.indexOf('=')
    if (separator < 0) continue
    const name = pair.slice(0, separator).trim()
    const value = pair
      .slice(separator + 1)
      .trim()
      .replace(/^"(.*)"$/, '$1')
    // Keep the first of equal names: browsers send the cookie with the longest path first.
    if (!cookies.has(name)) cookies.set(name, tryDecode(value) ?? value)
  }
  return Object.fromEntries(cookies)
}

/**
 * Decodes percent-encoded text. Returns undefined if the encoding is invalid.
 * @param {string} text
 */
export function tryDecode(text) {
  try {
    return decodeURIComponent(text)
  } catch {
    return undefined
  }
}

/**
 * Reads the JSON body. Resolves with undefined if the body is empty.
 * @param {Request} request
 * @param {number} bytesMax
 * @returns {Promise<unknown>}
 */
async function readJson(request, bytesMax) {
  const { headers } = request
  const type = headers.get('content-type')
  // Requiring JSON also prevents cross-site requests, since browsers send a preflight for it.
  const hasOtherType = type !== null && !JSON_CONTENT_TYPE.test(type)
  if (hasOtherType || headers.has('content-encoding')) throw new HttpError(415, JSON_REQUIRED)
  const text = await readText(request, bytesMax).catch((cause) => {
    if (cause instanceof HttpError) throw cause
    throw new HttpError(400, 'The request body was not received.')
  })
  if (text === '') return undefined
  if (type === null) throw new HttpError(415, JSON_REQUIRED)
  try {
    return JSON.parse(text)
  } catch (cause) {
    throw new HttpError(
      400,
      `the request body is not valid JSON: ${/** @type {Error} */ (cause).message}`,
    )
  }
}

const JSON_CONTENT_TYPE = /^application\/(?:[\w.+-]+\+)?json\s*(?:;|$)/i
const JSON_REQUIRED = 'The body must be uncompressed JSON, with "Content-Type: application/json".'

/**
 * @param {Request} request
 * @param {number} bytesMax
 */
async function readText(request, bytesMax) {
  checkLength(request, bytesMax)
  // With a `Content-Length`, the server already ensures that the body is no longer than declared.
  if (request.headers.has('content-length') || request.body === null) return request.text()
  return new Response(request.body.pipeThrough(limitingStream(bytesMax))).text()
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
function limitingStream(bytesMax) {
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
