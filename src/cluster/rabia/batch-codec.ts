import { Packr } from 'msgpackr'
import { concat } from '../../base/bytes.ts'
import type { NodeId } from '../../base/ids.ts'
import { NAME_UNITS_MAX } from '../../base/ids.ts'
import { KEY_BYTES_MAX } from '../../base/port.ts'
import { type Batch, type BatchId, bundle, bundledIn, PARTS_MAX, type Request } from './batch.ts'

/**
 * Encodes a batch. The origin encodes it once, and the same bytes go over the wire, into the log
 * and into every node's history, so callers must not modify them. A bundle is encoded as the
 * concatenation of its parts.
 */
export function encodeBatch(batch: Batch): Uint8Array {
  const cached = encodings.get(batch)
  if (cached !== undefined) return cached
  const parts = bundledIn(batch)
  const bytes = parts.length > 1 ? concat(parts.map(encodeBatch)) : encodePart(batch)
  encodings.set(batch, bytes)
  return bytes
}

/** Decodes a batch, or returns undefined if the bytes are invalid. The result retains `bytes`. */
export function decodeBatch(bytes: Uint8Array): Batch | undefined {
  const parts: (Batch | undefined)[] = []
  try {
    packr.unpackMultiple(bytes, (packed, start, end) => {
      const part = parsePart(packed)
      if (part !== undefined) encodings.set(part, bytes.subarray(start, end))
      parts.push(part)
      return parts.length <= PARTS_MAX
    })
  } catch {
    return undefined
  }
  if (parts.length > PARTS_MAX) return undefined
  if (!parts.every((part) => part !== undefined)) return undefined
  const [first, ...rest] = parts
  if (first === undefined) return undefined
  const batch = bundle([first, ...rest])
  encodings.set(batch, bytes)
  return batch
}

/** The msgpack codec. Batches use only lists, numbers and strings. */
const packr = new Packr({ useRecords: false })

/** Cache of each batch's encoding. */
const encodings = new WeakMap<Batch, Uint8Array>()

/** Encodes a single batch as one list, with its requests flattened into a nested list. */
function encodePart({ id, origin, seq, stamp, requests }: Batch): Uint8Array {
  const flat: (string | number)[] = []
  for (const request of requests) flat.push(request.client, request.seq, request.command)
  // Copy the bytes, because the packed result points into a buffer that all packers share, and that
  // grows to the size of the largest message.
  return new Uint8Array(packr.pack([id, origin, seq, stamp, flat]))
}

/**
 * Converts an unpacked value to a batch, or returns undefined if it is invalid. The value comes
 * from another node, so every type, range and length is checked.
 */
function parsePart(packed: unknown): Batch | undefined {
  if (!Array.isArray(packed) || packed.length !== FIELDS_PER_PART) return undefined
  const [id, origin, seq, stamp, flat] = packed
  if (!isText(id, NAME_UNITS_MAX) || !isText(origin, NAME_UNITS_MAX)) return undefined
  if (!isCount(seq) || !isCount(stamp) || !Array.isArray(flat)) return undefined
  // A bundle that was read from an earlier release's log record is packed as a single batch. It
  // also passes this check.
  if (!id.startsWith(`${origin}/`) || !id.endsWith(`/${seq}`)) return undefined
  const requests = parseRequests(flat)
  return requests && { id: id as BatchId, origin: origin as NodeId, seq, stamp, requests }
}

function parseRequests(flat: readonly unknown[]): Request[] | undefined {
  if (flat.length % FIELDS_PER_REQUEST !== 0) return undefined
  const requests: Request[] = []
  for (let index = 0; index < flat.length; index += FIELDS_PER_REQUEST) {
    const client = flat[index]
    const seq = flat[index + 1]
    const command = flat[index + 2]
    if (!isText(client, KEY_BYTES_MAX) || typeof command !== 'string') return undefined
    if (!isCount(seq) || seq === 0) return undefined
    requests.push({ client, seq, command })
  }
  return requests
}

/** List elements per request: `client`, `seq` and `command`. */
const FIELDS_PER_REQUEST = 3

/** List elements per batch: `id`, `origin`, `seq`, `stamp` and the requests. */
const FIELDS_PER_PART = 5

function isText(value: unknown, unitsMax: number): value is string {
  return typeof value === 'string' && value.length > 0 && value.length <= unitsMax
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && Number(value) >= 0
}
