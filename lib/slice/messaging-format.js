/** Converts between a slice's values and the messages of the messaging HTTP API. */
import { messagingError } from './messaging-transport.js'
import { msOf } from './quantity.js'

/** @import { Duration } from './index-types.js' */
/** @import { EncodedMessage, Format, StoredMessage } from './messaging-internal.js' */
/** @import { Message, MessageOptions, Position } from './messaging-types.js' */

/**
 * @param {unknown} value
 * @param {MessageOptions} options
 * @param {Format} [format]
 * @returns {EncodedMessage}
 */
export function encode(value, { key, headers }, format = 'json') {
  if (value === null) return { value, key, headers }
  if (format === 'bytes') {
    if (!(value instanceof Uint8Array))
      throw invalidInput('a value in the bytes format must be a Uint8Array')
    /** @param {string | Uint8Array} field */
    const base64 = (field) => Buffer.from(field).toString('base64')
    const encoded = { key: key && base64(key), headers: headers && mapValues(headers, base64) }
    return { value: base64(value), ...encoded, encoding: 'base64' }
  }
  const text = format === 'text' ? value : JSON.stringify(value)
  if (typeof text !== 'string')
    throw invalidInput(`the value cannot be encoded in the ${format} format`)
  return { value: text, key, headers }
}

/**
 * Decodes a message. Throws if its value is not in the given format.
 * @template [Value=unknown]
 * @param {StoredMessage} message
 * @param {Format} [format]
 * @returns {Message & { value: Value }}
 */
export function decode(message, format = 'json') {
  const {
    key,
    value,
    headers = {},
    encoding,
    partition,
    offset,
    timestampMs,
    attempt = 1,
  } = message
  /** @param {string} field */
  const text = (field) => (encoding ? Buffer.from(field, encoding).toString() : field)
  /** @type {Record<typeof format, (value: string) => unknown>} */
  const parsers = {
    json: (value) => JSON.parse(text(value)),
    text: (value) => text(value),
    bytes: (value) => new Uint8Array(Buffer.from(value, encoding ?? 'utf8')),
  }
  return {
    value: /** @type {Value} */ (value === null ? null : parsers[format](value)),
    key: key && text(key),
    headers: mapValues(headers, text),
    partition,
    offset,
    timestampMs,
    attempt,
  }
}

/** @param {Position | undefined} position */
export function positionOf(position) {
  return position instanceof Date ? { timestampMs: position.getTime() } : position
}

/** @param {Duration | undefined} duration */
export function durationMs(duration) {
  if (duration === undefined || duration === 0) return duration
  const ms = msOf(duration)
  if (ms === undefined) throw invalidInput(`'${duration}' is not a duration such as '30s'`)
  return ms
}

/**
 * @param {Record<string, string>} object
 * @param {(value: string) => string} transform
 */
function mapValues(object, transform) {
  return Object.fromEntries(Object.entries(object).map(([name, value]) => [name, transform(value)]))
}

/** @param {string} detail */
function invalidInput(detail) {
  return messagingError({ kind: 'invalid', detail })
}
