import type { Span } from '../../engine.ts'
import { NO_INTEGER, SYNTAX } from '../errors.ts'
import { integerIn, textOf } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { copyOf } from '../values.ts'
import { replyEntries, type StreamEntry } from './entry.ts'

/** What XREAD or XREADGROUP asks for. */
export type Reading = {
  /** The most entries to read from each stream. */
  readonly most: number
  /** How long it waits for something; undefined: not at all, and 0: for ever. */
  readonly waitMs: number | undefined
  /** Undefined in XREAD. */
  readonly group: Span | undefined
  readonly consumer: Uint8Array
  /** What the consumer gets is pending until it acknowledges that. */
  readonly isPending: boolean
  /** Each with the place of the argument that says from where on. */
  readonly keys: readonly { readonly key: Span; readonly from: number }[]
}

export type StreamFound = { readonly key: Span; readonly entries: readonly StreamEntry[] }

/** A text says what is wrong. */
export function readingIn(client: Client, isForGroup: boolean): Reading | string {
  let most = Number.POSITIVE_INFINITY
  let waitMs: number | undefined
  let group: Span | undefined
  let consumer: Uint8Array = new Uint8Array(0)
  let isPending = true
  let at = 1
  for (; at < client.count; at++) {
    const option = textOf(client.arg(at)).toLowerCase()
    const left = client.count - at - 1
    if (option === 'streams' && left > 0) break
    if (option === 'count' && left > 0) {
      const given = integerIn(client.arg(++at))
      if (given === undefined) return NO_INTEGER
      if (given > 0) most = Number(given)
    } else if (option === 'block' && left > 0) {
      const given = integerIn(client.arg(++at))
      if (given === undefined) return 'ERR timeout is not an integer or out of range'
      if (given < 0) return 'ERR timeout is negative'
      waitMs = Number(given)
    } else if (option === 'group' && left > 1) {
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
  if (!Number.isInteger(count)) return unbalanced(isForGroup)
  if (isForGroup && group === undefined) return 'ERR Missing GROUP option for XREADGROUP'
  const keys = Array.from({ length: count }, (_, place) => ({
    key: client.arg(first + place),
    from: first + count + place,
  }))
  return { most, waitMs, group, consumer, isPending, keys }
}

/** Answers with what was found, or waits for it. */
export function answerReading(
  client: Client,
  { waitMs, group, keys }: Reading,
  found: readonly StreamFound[],
): undefined {
  if (found.length > 0) return replyStreams(client, found)
  if (waitMs === undefined) return client.reply.nullArray()
  client.waitFor({
    keys: keys.map(({ key }) => key),
    timeoutMs: waitMs,
    // Consumers of a group have names of their own, and want the same.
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

function unbalanced(isForGroup: boolean): string {
  const [name, sign] = isForGroup ? ['xreadgroup', '>'] : ['xread', '$']
  return `ERR Unbalanced '${name}' list of streams: for each stream key an ID or '${sign}' must be specified.`
}

const ONLY_FOR_GROUPS = 'is only supported by XREADGROUP. You called XREAD instead.'
