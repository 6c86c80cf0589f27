import { type Span, spanOf } from '../../engine.ts'
import type { Commands } from '../command.ts'
import { WRONG_TYPE } from '../errors.ts'
import { decodeLatin1 } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { STREAM } from '../values.ts'
import { entriesAt, rangeAfter, type StreamEntry } from './entry.ts'
import { INVALID_ID, idText, parseId, type StreamId } from './id.ts'
import { findGroup, type GroupedStream, noKeyOrGroupError, streamAt } from './lookup.ts'
import { advance } from './progress.ts'
import {
  parseReadRequest,
  replyOrBlock,
  type StreamReadRequest,
  type StreamResult,
} from './reading.ts'
import type { Stream } from './stream.ts'

/** The keys of these commands have no fixed position. */
const KEYS = [0, 0, 0] as const

export const STREAM_READ_COMMANDS: Commands = {
  xread: { arity: -4, keys: KEYS, run: xread },
  xreadgroup: { arity: -7, keys: KEYS, isWrite: true, run: xreadgroup },
}

function xread(client: Client): undefined {
  const request = parseReadRequest(client, 'xread')
  if (typeof request === 'string') return client.reply.error(request)
  const args = client.args.slice(0, client.count)
  const results: StreamResult[] = []
  for (const { key, idIndex } of request.keys) {
    // A retry skips a key that now holds another type, since the key may become a stream again.
    if (client.shouldSkipKey(key, STREAM)) continue
    const stream = streamAt(client, key)
    if (stream === undefined) return
    const specialId = specialIdOf(client.arg(idIndex))
    if (specialId === '>') {
      return client.reply.error(
        'ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.',
      )
    }
    const lastId = specialId === '$' ? stream.lastId : parseId(client.arg(idIndex))
    if (lastId === undefined) return client.reply.error(INVALID_ID)
    // Resolve `$` once, so that entries added while the request blocks count as new on a retry.
    if (specialId === '$') args[idIndex] = spanOf(encoder.encode(idText(lastId)))
    const entries = entriesAfter(stream, lastId, request.maxCount)
    if (entries.length > 0) results.push({ key, entries })
  }
  client.args = args
  replyOrBlock(client, request, results)
}

function xreadgroup(client: Client): undefined {
  const request = parseReadRequest(client, 'xreadgroup')
  if (typeof request === 'string') return client.reply.error(request)
  const { group: name, keys } = request
  if (name === undefined) return
  const readyCount = countReady(client, request, name)
  if (readyCount === undefined) return
  // A retry that finds nothing must not write, or blocked clients would wake each other forever.
  if (client.isAwoken && readyCount === 0) return replyOrBlock(client, request, [])
  const results: StreamResult[] = []
  for (const { key, idIndex } of keys) {
    const items = client.collection(key, STREAM)
    const grouped = items && findGroup(items, name)
    // Making room for one stream's pending entries may have evicted this stream.
    if (grouped === undefined) continue
    // `countReady` has validated the id, so only `>` fails to parse.
    const lastId = parseId(client.arg(idIndex))
    if (lastId === undefined) {
      const entries = deliverNew(client, key, grouped, request)
      if (entries.length > 0) results.push({ key, entries })
    } else {
      results.push({ key, entries: redeliverPending(client, grouped, request, lastId) })
    }
  }
  replyOrBlock(client, request, results)
}

/**
 * Counts the streams that the reply will list: streams with new entries, and streams whose pending
 * entries are requested. Replies with an error and returns undefined if a stream or group is
 * missing, an id is malformed, or there is no room for one more pending entry.
 */
function countReady(client: Client, request: StreamReadRequest, name: Span): number | undefined {
  const { reply } = client
  const { needsAck, maxCount } = request
  let readyCount = 0
  for (const { key, idIndex } of request.keys) {
    if (client.isAwoken && !isStream(client, key)) {
      return reply.error(`${lostStreamError(client, key, name)}: the stream no longer exists`)
    }
    const items = client.collection(key, STREAM)
    if (items === undefined) return undefined
    const grouped = findGroup(items, name)
    if (grouped === undefined) {
      return reply.error(`${noKeyOrGroupError(key, name)} in XREADGROUP with GROUP option`)
    }
    const specialId = specialIdOf(client.arg(idIndex))
    if (specialId === '$') return reply.error(MEANINGLESS_ID_ERROR)
    if (specialId !== '>') {
      if (parseId(client.arg(idIndex)) === undefined) return reply.error(INVALID_ID)
      readyCount++
      continue
    }
    const { count } = rangeAfter(grouped.stream.entries, grouped.group.lastId, maxCount)
    if (count === 0) continue
    if (needsAck && !client.hasRoomFor(key, PENDING_ITEMS, PENDING_BYTES)) return undefined
    readyCount++
  }
  return readyCount
}

/**
 * Returns the first part of the error for a blocked consumer whose stream was deleted or replaced.
 */
function lostStreamError(client: Client, key: Span, name: Span): string {
  return client.cache.engine.peek(key) === 0 ? noKeyOrGroupError(key, name) : WRONG_TYPE
}

/**
 * Delivers entries after the group's last id. The batch is halved until there is room to mark it as
 * pending, and the rest is left for the next request.
 */
function deliverNew(
  client: Client,
  key: Span,
  { stream, group }: GroupedStream,
  { maxCount, needsAck, consumer: name }: StreamReadRequest,
): readonly StreamEntry[] {
  const { engine } = client.cache
  const nowMs = Math.floor(client.nowMs)
  const consumer = group.ensureConsumer(name, nowMs)
  let { start, count } = rangeAfter(
    stream.entries,
    group.lastId,
    Math.min(maxCount, BATCH_ENTRIES_MAX),
  )
  while (needsAck && count > 1) {
    if (engine.hasRoomFor(key, count * PENDING_ITEMS, count * PENDING_BYTES)) break
    count = Math.ceil(count / 2)
  }
  const entries = entriesAt(stream, start, count)
  const ids = entries.map(({ id }) => id)
  // Mark entries as pending before advancing the group. If this process dies in between, they are
  // delivered again.
  if (needsAck) {
    for (const id of ids) group.deliver(id, { consumer: consumer.number, timeMs: nowMs, count: 1 })
  }
  advance(group, stream, ids)
  if (count > 0) group.save()
  group.saveConsumer({
    ...consumer,
    seenMs: nowMs,
    activeMs: needsAck && count > 0 ? nowMs : consumer.activeMs,
  })
  return entries
}

/** Delivers the consumer's own pending entries after `lastId` again. */
function redeliverPending(
  client: Client,
  { stream, group }: GroupedStream,
  { maxCount, consumer: name }: StreamReadRequest,
  lastId: StreamId,
): readonly StreamEntry[] {
  const nowMs = Math.floor(client.nowMs)
  const consumer = group.ensureConsumer(name, nowMs)
  group.saveConsumer({ ...consumer, seenMs: nowMs })
  const consumerPending = group.pendingOf(consumer.number)
  const { start, count } = rangeAfter(consumerPending, lastId, maxCount)
  const keys = Array.from({ length: count }, (_, at) => consumerPending.keyAt(start + at))
  const ids = keys.filter((id) => id !== undefined)
  return ids.map((id) => {
    const fields = stream.entries.get(id)
    const delivery = group.delivery(id)
    if (fields !== undefined && delivery !== undefined) {
      group.deliver(id, { ...delivery, timeMs: nowMs, count: delivery.count + 1 })
    }
    return { id, fields }
  })
}

function entriesAfter(stream: Stream, lastId: StreamId, maxCount: number): readonly StreamEntry[] {
  const { start, count } = rangeAfter(stream.entries, lastId, maxCount)
  return entriesAt(stream, start, count)
}

function isStream({ cache: { engine } }: Client, key: Span): boolean {
  const entry = engine.peek(key)
  return entry !== 0 && engine.kindOf(entry) === STREAM
}

/**
 * Returns the argument if it is a single character such as `$` or `>`, and otherwise an empty
 * string.
 */
function specialIdOf(arg: Span): string {
  return arg.end - arg.start === 1 ? decodeLatin1(arg) : ''
}

const encoder = new TextEncoder()

/**
 * Maximum number of new entries that XREADGROUP delivers from one stream. Delivering them blocks
 * other clients for about 50 ms.
 */
const BATCH_ENTRIES_MAX = 10_000
/** Size of the two items that record one pending entry. */
const PENDING_BYTES = 80
const PENDING_ITEMS = 2
const MEANINGLESS_ID_ERROR =
  'ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a proper ID, or use the > ID to get new messages. The $ ID would just return an empty result set.'
