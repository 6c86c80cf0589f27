import type { Span } from '../../engine.ts'
import { NO_INTEGER, SYNTAX } from '../errors.ts'
import { integerIn, textOf } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { copyOf } from '../values.ts'
import { replyEntries, type StreamEntry } from './entry.ts'

/** A parsed XREAD or XREADGROUP request. */
export type StreamReadRequest = {
  /** Maximum number of entries to read from each stream. */
  readonly most: number
  /** The BLOCK timeout. Undefined means that the request does not block, and 0 means forever. */
  readonly waitMs: number | undefined
  /** The group name. Undefined for XREAD. */
  readonly group: Span | undefined
  readonly consumer: Uint8Array
  /** Whether delivered entries stay pending until acknowledged. False with NOACK. */
  readonly isPending: boolean
  /** The stream keys, each with the index of the argument that holds its start id. */
  readonly keys: readonly { readonly key: Span; readonly from: number }[]
}

export type StreamFound = { readonly key: Span; readonly entries: readonly StreamEntry[] }

/** Parses the arguments of XREAD or XREADGROUP. Returns the request or an error. */
export function parseReadRequest(client: Client, isForGroup: boolean): StreamReadRequest | string {
  let most = Number.POSITIVE_INFINITY
  let waitMs: number | undefined
  let group: Span | undefined
  let consumer: Uint8Array = new Uint8Array(0)
  let isPending = true
  let at = 1
  for (; at < client.count; at++) {
    const option = textOf(client.arg(at)).toLowerCase()
    const remaining = client.count - at - 1
    if (option === 'streams' && remaining > 0) break
    if (option === 'count' && remaining > 0) {
      const given = integerIn(client.arg(++at))
      if (given === undefined) return NO_INTEGER
      if (given > 0) most = Number(given)
    } else if (option === 'block' && remaining > 0) {
      const given = integerIn(client.arg(++at))
      if (given === undefined) return 'ERR timeout is not an integer or out of range'
      if (given < 0) return 'ERR timeout is negative'
      waitMs = Number(given)
    } else if (option === 'group' && remaining > 1) {
      if (!isForGroup) return `ERR The GROUP option ${ONLY_FOR_GROUPS}`
      group = client.arg(++at)
      consumer = copyOf(client.arg(++at))
    } else if (option === 'noack') {
      if (!isForGroup) return `ERR The NOACK option ${ONLY_FOR_GROUPS}`
      isPending = false
    } else return SYNTAX
  }
  const first = at + 1
  const count = (client.count - first) / 2
  if (count <= 0) return SYNTAX
  if (!Number.isInteger(count)) return unbalancedError(isForGroup)
  if (isForGroup && group === undefined) return 'ERR Missing GROUP option for XREADGROUP'
  const keys = Array.from({ length: count }, (_, index) => ({
    key: client.arg(first + index),
    from: first + count + index,
  }))
  return { most, waitMs, group, consumer, isPending, keys }
}

/** Replies with the entries that were found. Without entries, blocks if the request has BLOCK. */
export function replyOrBlock(
  client: Client,
  { waitMs, group, keys }: StreamReadRequest,
  found: readonly StreamFound[],
): undefined {
  if (found.length > 0) return replyStreams(client, found)
  if (waitMs === undefined) return client.reply.nullArray()
  client.waitFor({
    keys: keys.map(({ key }) => key),
    timeoutMs: waitMs,
    // A group's consumers have different names, but all wait for the same entries.
    about: group && JSON.stringify([group, ...keys.map(({ key }) => key)].map(textOf)),
    giveUp: () => client.reply.nullArray(),
  })
}

function replyStreams({ reply }: Client, found: readonly StreamFound[]): undefined {
  const hasMaps = reply.version === 3
  if (hasMaps) reply.map(found.length)
  else reply.array(found.length)
  for (const { key, entries } of found) {
    if (!hasMaps) reply.array(2)
    reply.span(key)
    replyEntries(reply, entries)
  }
}

function unbalancedError(isForGroup: boolean): string {
  const [name, sign] = isForGroup ? ['xreadgroup', '>'] : ['xread', '$']
  return `ERR Unbalanced '${name}' list of streams: for each stream key an ID or '${sign}' must be specified.`
}

const ONLY_FOR_GROUPS = 'is only supported by XREADGROUP. You called XREAD instead.'
