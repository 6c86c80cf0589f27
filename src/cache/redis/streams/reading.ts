import type { Span } from '../../engine.ts'
import { NO_INTEGER, SYNTAX } from '../errors.ts'
import { decodeLatin1, parseInteger } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { copyOf } from '../values.ts'
import { replyEntries, type StreamEntry } from './entry.ts'

/** A parsed XREAD or XREADGROUP request. */
export type StreamReadRequest = {
  /** Maximum number of entries to read from each stream. */
  readonly maxCount: number
  /** The BLOCK timeout. Undefined means that the request does not block, and 0 means forever. */
  readonly waitMs: number | undefined
  /** The group name. Undefined for XREAD. */
  readonly group: Span | undefined
  readonly consumer: Uint8Array
  /** Whether delivered entries stay pending until acknowledged. False with NOACK. */
  readonly needsAck: boolean
  /** The stream keys, each with the index of the argument that holds its start id. */
  readonly keys: readonly { readonly key: Span; readonly idIndex: number }[]
}

export type StreamResult = { readonly key: Span; readonly entries: readonly StreamEntry[] }

/** Parses the arguments of XREAD or XREADGROUP. Returns the request or an error. */
export function parseReadRequest(
  client: Client,
  command: 'xread' | 'xreadgroup',
): StreamReadRequest | string {
  const isForGroup = command === 'xreadgroup'
  let maxCount = Number.POSITIVE_INFINITY
  let waitMs: number | undefined
  let group: Span | undefined
  let consumer: Uint8Array = new Uint8Array(0)
  let needsAck = true
  let at = 1
  for (; at < client.count; at++) {
    const option = decodeLatin1(client.arg(at)).toLowerCase()
    const remaining = client.count - at - 1
    if (option === 'streams' && remaining > 0) break
    if (option === 'count' && remaining > 0) {
      const value = parseInteger(client.arg(++at))
      if (value === undefined) return NO_INTEGER
      if (value > 0) maxCount = Number(value)
    } else if (option === 'block' && remaining > 0) {
      const value = parseInteger(client.arg(++at))
      if (value === undefined) return 'ERR timeout is not an integer or out of range'
      if (value < 0) return 'ERR timeout is negative'
      waitMs = Number(value)
    } else if (option === 'group' && remaining > 1) {
      if (!isForGroup) return `ERR The GROUP option ${ONLY_FOR_GROUPS}`
      group = client.arg(++at)
      consumer = copyOf(client.arg(++at))
    } else if (option === 'noack') {
      if (!isForGroup) return `ERR The NOACK option ${ONLY_FOR_GROUPS}`
      needsAck = false
    } else return SYNTAX
  }
  // STREAMS is followed by the keys, and then by one id per key.
  const first = at + 1
  const keyCount = (client.count - first) / 2
  if (keyCount <= 0) return SYNTAX
  if (!Number.isInteger(keyCount)) return unbalancedError(command)
  if (isForGroup && group === undefined) return 'ERR Missing GROUP option for XREADGROUP'
  const keys = Array.from({ length: keyCount }, (_, index) => ({
    key: client.arg(first + index),
    idIndex: first + keyCount + index,
  }))
  return { maxCount, waitMs, group, consumer, needsAck, keys }
}

/** Replies with the entries that were found. Without entries, blocks if the request has BLOCK. */
export function replyOrBlock(
  client: Client,
  { waitMs, group, keys }: StreamReadRequest,
  results: readonly StreamResult[],
): undefined {
  if (results.length > 0) return replyStreams(client, results)
  if (waitMs === undefined) return client.reply.nullArray()
  const streamKeys = keys.map(({ key }) => key)
  client.waitFor({
    keys: streamKeys,
    timeoutMs: waitMs,
    // A group's consumers have different names, but all wait for the same entries.
    waitKey: group && JSON.stringify([group, ...streamKeys].map(decodeLatin1)),
    giveUp: () => client.reply.nullArray(),
  })
}

function replyStreams({ reply }: Client, results: readonly StreamResult[]): undefined {
  const hasMaps = reply.version === 3
  if (hasMaps) reply.map(results.length)
  else reply.array(results.length)
  for (const { key, entries } of results) {
    if (!hasMaps) reply.array(2)
    reply.span(key)
    replyEntries(reply, entries)
  }
}

function unbalancedError(command: 'xread' | 'xreadgroup'): string {
  const specialId = command === 'xreadgroup' ? '>' : '$'
  return `ERR Unbalanced '${command}' list of streams: for each stream key an ID or '${specialId}' must be specified.`
}

const ONLY_FOR_GROUPS = 'is only supported by XREADGROUP. You called XREAD instead.'
