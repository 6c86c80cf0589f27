import { type Span, spanOf } from '../../engine.ts'
import type { Commands } from '../command.ts'
import { WRONG_TYPE } from '../errors.ts'
import { textOf } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { STREAM } from '../values.ts'
import { entriesAt, placesAfter, type StreamEntry } from './entry.ts'
import { INVALID_ID, idIn, idText, type StreamId } from './id.ts'
import { type GroupedStream, groupIn, noGroup, streamAt } from './lookup.ts'
import { advance } from './progress.ts'
import { answerReading, type Reading, readingIn, type StreamFound } from './reading.ts'
import type { Stream } from './stream.ts'

/** The keys of these commands have no fixed position. */
const KEYS = [0, 0, 0] as const

export const STREAM_READ_COMMANDS: Commands = {
  xread: { arity: -4, keys: KEYS, run: xread },
  xreadgroup: { arity: -7, keys: KEYS, isWrite: true, run: xreadgroup },
}

function xread(client: Client): undefined {
  const reading = readingIn(client, false)
  if (typeof reading === 'string') return client.reply.error(reading)
  const args = client.args.slice(0, client.count)
  const found: StreamFound[] = []
  for (const { key, from } of reading.keys) {
    // Something else has taken the place of a stream, and may be gone before the next entry.
    if (client.isPassedOver(key, STREAM)) continue
    const stream = streamAt(client, key)
    if (stream === undefined) return
    const sign = signIn(client.arg(from))
    if (sign === '>') {
      return client.reply.error(
        'ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.',
      )
    }
    const last = sign === '$' ? stream.last : idIn(client.arg(from))
    if (last === undefined) return client.reply.error(INVALID_ID)
    // Resolve `$` once, so that entries added while the request blocks count as new on a retry.
    if (sign === '$') args[from] = spanOf(encoder.encode(idText(last)))
    const entries = entriesAfter(stream, last, reading.most)
    if (entries.length > 0) found.push({ key, entries })
  }
  client.args = args
  answerReading(client, reading, found)
}

function xreadgroup(client: Client): undefined {
  const reading = readingIn(client, true)
  if (typeof reading === 'string') return client.reply.error(reading)
  const { group: name, keys } = reading
  const readyCount = name && countReady(client, reading, name)
  if (name === undefined || readyCount === undefined) return
  // A client that was woken in vain changes nothing, or blocked clients would wake each other for
  // ever.
  if (client.isAwoken && readyCount === 0) return answerReading(client, reading, [])
  const found: StreamFound[] = []
  for (const { key, from } of keys) {
    const items = client.collection(key, STREAM)
    const grouped = items && groupIn(items, name)
    // To make room for what is pending in one stream another one may have been evicted.
    if (grouped === undefined) continue
    const last = idIn(client.arg(from))
    const entries =
      last === undefined
        ? next(client, key, grouped, reading)
        : again(client, grouped, reading, last)
    if (entries.length > 0 || last !== undefined) found.push({ key, entries })
  }
  answerReading(client, reading, found)
}

/**
 * The number of streams that have entries to deliver. Undefined, with an error sent, when a stream
 * or its group is missing, an id is malformed, or there is no room for the pending entries.
 */
function countReady(client: Client, reading: Reading, name: Span): number | undefined {
  const { reply } = client
  const { isPending, most } = reading
  let readyCount = 0
  for (const { key, from } of reading.keys) {
    if (client.isAwoken && !isStream(client, key)) {
      return reply.error(`${reasonOf(client, key, name)}: the stream no longer exists`)
    }
    const items = client.collection(key, STREAM)
    if (items === undefined) return undefined
    const grouped = groupIn(items, name)
    if (grouped === undefined) {
      return reply.error(`${noGroup(key, name)} in XREADGROUP with GROUP option`)
    }
    const sign = signIn(client.arg(from))
    if (sign === '$') return reply.error(MEANINGLESS)
    if (sign !== '>') {
      if (idIn(client.arg(from)) === undefined) return reply.error(INVALID_ID)
      readyCount++
      continue
    }
    const { count } = placesAfter(grouped.stream.entries, grouped.group.last, most)
    if (count === 0) continue
    if (isPending && !client.hasRoomFor(key, 2, PENDING_BYTES)) return undefined
    readyCount++
  }
  return readyCount
}

/** Why a consumer has waited in vain. */
function reasonOf(client: Client, key: Span, name: Span): string {
  return client.cache.engine.peek(key) === 0 ? noGroup(key, name) : WRONG_TYPE
}

/**
 * What nobody in the group has got yet: as much as can become pending now. The rest is for the next
 * request.
 */
function next(
  client: Client,
  key: Span,
  { stream, group }: GroupedStream,
  { most, isPending, consumer: name }: Reading,
): readonly StreamEntry[] {
  const { engine } = client.cache
  const nowMs = Math.floor(client.nowMs)
  const consumer = group.welcome(name, nowMs)
  let { start, count } = placesAfter(stream.entries, group.last, Math.min(most, AT_ONCE_MAX))
  while (isPending && count > 1 && !engine.hasRoomFor(key, 2 * count, count * PENDING_BYTES)) {
    count = Math.ceil(count / 2)
  }
  const entries = entriesAt(stream, start, count)
  const ids = entries.map(({ id }) => id)
  // Entries are pending before they count as given: when this process dies between, they are given
  // again.
  if (isPending) {
    for (const id of ids) group.deliver(id, { consumer: consumer.number, timeMs: nowMs, count: 1 })
  }
  advance(group, stream, ids)
  if (count > 0) group.save()
  group.note({
    ...consumer,
    seenMs: nowMs,
    activeMs: isPending && count > 0 ? nowMs : consumer.activeMs,
  })
  return entries
}

/** What the consumer has got and not acknowledged. */
function again(
  client: Client,
  { stream, group }: GroupedStream,
  { most, consumer: name }: Reading,
  last: StreamId,
): readonly StreamEntry[] {
  const nowMs = Math.floor(client.nowMs)
  const consumer = group.welcome(name, nowMs)
  group.note({ ...consumer, seenMs: nowMs })
  const own = group.ownOf(consumer.number)
  const { start, count } = placesAfter(own, last, most)
  const ids = Array.from({ length: count }, (_, at) => own.keyAt(start + at) ?? [])
  return ids.flat().map((id) => {
    const fields = stream.entries.get(id)
    const delivery = group.delivery(id)
    if (fields !== undefined && delivery !== undefined) {
      group.deliver(id, { ...delivery, timeMs: nowMs, count: delivery.count + 1 })
    }
    return { id, fields }
  })
}

function entriesAfter(stream: Stream, last: StreamId, most: number): readonly StreamEntry[] {
  const { start, count } = placesAfter(stream.entries, last, most)
  return entriesAt(stream, start, count)
}

function isStream({ cache: { engine } }: Client, key: Span): boolean {
  const entry = engine.peek(key)
  return entry !== 0 && engine.kindOf(entry) === STREAM
}

/** `$`, `>`, or nothing of interest. */
function signIn(arg: Span): string {
  return arg.end - arg.start === 1 ? textOf(arg) : ''
}

const encoder = new TextEncoder()

/** Takes some 50 ms, in which nobody else is answered. */
const AT_ONCE_MAX = 10_000
/** The size of the two items for each. */
const PENDING_BYTES = 80
const MEANINGLESS =
  'ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a proper ID, or use the > ID to get new messages. The $ ID would just return an empty result set.'
