/** Between the values of a slice and the messages of the HTTP interface. */
import { messagingError } from './messaging-transport.js'
import { msOf } from './quantity.js'

export function encode(value, { key, headers }, format = 'json') {
  if (value === null) return { value, key, headers }
  if (format === 'bytes') {
    if (!(value instanceof Uint8Array)) throw refusal('a value of bytes is a Uint8Array')
    const base64 = (field) => Buffer.from(field).toString('base64')
    const encoded = { key: key && base64(key), headers: headers && mapValues(headers, base64) }
    return { value: base64(value), ...encoded, encoding: 'base64' }
  }
  const text = format === 'text' ? value : JSON.stringify(value)
  if (typeof text !== 'string') throw refusal(`the value cannot be sent as ${format}`)
  return { value: text, key, headers }
}

/** Throws when the value is not in that format. */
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
  const text = (field) => (encoding ? Buffer.from(field, encoding).toString() : field)
  const parse = {
    json: () => JSON.parse(text(value)),
    text: () => text(value),
    bytes: () => new Uint8Array(Buffer.from(value, encoding ?? 'utf8')),
  }[format]
  return {
    value: value === null ? null : parse(),
    key: key && text(key),
    headers: mapValues(headers, text),
    partition,
    offset,
    timestampMs,
    attempt,
  }
}

export function positionOf(position) {
  return position instanceof Date ? { timestampMs: position.getTime() } : position
}

export function durationMs(duration) {
  if (duration === undefined || duration === 0) return duration
  const ms = msOf(duration)
  if (ms === undefined) throw refusal(`'${duration}' is no duration such as '30s'`)
  return ms
}

function mapValues(object, change) {
  return Object.fromEntries(Object.entries(object).map(([name, value]) => [name, change(value)]))
}

function refusal(detail) {
  return messagingError({ kind: 'invalid', detail })
}
