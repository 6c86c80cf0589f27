import type { Span } from '../../engine.ts'
import { type Commands, KEY } from '../command.ts'
import { NO_INTEGER, NO_KEY, SYNTAX } from '../errors.ts'
import { decodeLatin1, parseInteger } from '../protocol/number.ts'
import { OK } from '../protocol/reply.ts'
import type { Client } from '../server/client.ts'
import { STREAM } from '../values.ts'
import { STREAM_CLAIM_COMMANDS } from './claim-commands.ts'
import { encodeFields, entriesAt, replyEntries } from './entry.ts'
import { STREAM_GROUP_COMMANDS } from './group-commands.ts'
import {
  ID_MAX,
  INVALID_ID,
  idOf,
  idText,
  millisecondsOf,
  parseId,
  parseIds,
  parseRangeEnd,
  parseRangeStart,
  type StreamId,
} from './id.ts'
import { STREAM_INFO_COMMANDS } from './info-commands.ts'
import { streamAt } from './lookup.ts'
import { STREAM_PENDING_COMMANDS } from './pending-commands.ts'
import { STREAM_READ_COMMANDS } from './read-commands.ts'
import { Stream } from './stream.ts'
import { parseTrimmingOptions, trim } from './trimming.ts'

export const STREAM_COMMANDS: Commands = {
  xadd: { arity: -5, keys: KEY, isWrite: true, run: xadd },
  xlen: {
    arity: 2,
    keys: KEY,
    run: (client) => {
      const stream = streamAt(client)
      if (stream !== undefined) client.reply.integer(stream.entries.count)
    },
  },
  xrange: { arity: -4, keys: KEY, run: (client) => xrange(client, 1) },
  xrevrange: { arity: -4, keys: KEY, run: (client) => xrange(client, -1) },
  xdel: { arity: -3, keys: KEY, isWrite: true, run: xdel },
  xtrim: { arity: -4, keys: KEY, isWrite: true, run: xtrim },
  xsetid: { arity: -3, keys: KEY, isWrite: true, run: xsetid },
  ...STREAM_READ_COMMANDS,
  ...STREAM_GROUP_COMMANDS,
  ...STREAM_PENDING_COMMANDS,
  ...STREAM_CLAIM_COMMANDS,
  ...STREAM_INFO_COMMANDS,
}

function xadd(client: Client): undefined {
  const { reply } = client
  const options = parseTrimmingOptions(client, 'xadd')
  if (typeof options === 'string') return reply.error(options)
  const { trimming, mayCreate, nextIndex: idIndex } = options
  const fieldsIndex = idIndex + 1
  const pairCount = (client.count - fieldsIndex) / 2
  if (pairCount < 1 || !Number.isInteger(pairCount)) {
    return reply.error("ERR wrong number of arguments for 'xadd' command")
  }
  const idAfter = parseNewId(client.arg(idIndex), Math.floor(client.nowMs))
  if (typeof idAfter === 'string') return reply.error(idAfter)
  const items = client.collectionForWrite(client.arg(1), STREAM)
  if (items === undefined) return
  const stream = new Stream(items)
  if (!stream.exists && !mayCreate) return reply.null()
  if (stream.lastId === ID_MAX) {
    return reply.error(
      'ERR The stream has exhausted the last possible ID, unable to add more items',
    )
  }
  const id = idAfter(stream.lastId)
  if (id === undefined || id <= stream.lastId) {
    return reply.error(
      'ERR The ID specified in XADD is equal or smaller than the target stream top item',
    )
  }
  stream.add(id, encodeFields(client, fieldsIndex))
  if (trimming !== undefined) trim(stream, trimming)
  reply.text(idText(id))
}

/**
 * Parses the id argument of XADD: `*`, `ms-*` or an explicit id. Returns an error, or a function
 * that computes the new id from the stream's last id. That function returns undefined if the
 * requested millisecond has no id left.
 */
function parseNewId(
  requested: Span,
  nowMs: number,
): ((lastId: StreamId) => StreamId | undefined) | string {
  const text =
    requested.end - requested.start > WILDCARD_ID_BYTES_MAX ? '' : decodeLatin1(requested)
  if (text === '*') {
    const firstIdOfNow = BigInt(nowMs) << 64n
    return (lastId) => (firstIdOfNow > lastId ? firstIdOfNow : lastId + 1n)
  }
  const [, ms] = /^(\d+)-\*$/.exec(text) ?? []
  if (ms !== undefined) {
    const firstId = idOf(BigInt(ms), 0n)
    if (firstId === undefined) return INVALID_ID
    return (lastId) => nextIdInMillisecond(firstId, lastId)
  }
  const id = parseId(requested)
  if (id === undefined) return INVALID_ID
  if (id === 0n) return 'ERR The ID specified in XADD must be greater than 0-0'
  return () => id
}

/** Returns the smallest id after `lastId` in the millisecond that begins at `firstId`, if any. */
function nextIdInMillisecond(firstId: StreamId, lastId: StreamId): StreamId | undefined {
  if (firstId > lastId) return firstId
  const nextId = lastId + 1n
  return millisecondsOf(nextId) === millisecondsOf(firstId) ? nextId : undefined
}

/** Longest id argument with a wildcard: a 64-bit number followed by `-*`. */
const WILDCARD_ID_BYTES_MAX = 22

/** Handles XRANGE, or XREVRANGE if `step` is -1. */
function xrange(client: Client, step: 1 | -1): undefined {
  const { reply } = client
  const [fromIndex, toIndex] = step === 1 ? [2, 3] : [3, 2]
  const [from, to] = [parseRangeStart(client.arg(fromIndex)), parseRangeEnd(client.arg(toIndex))]
  if (typeof from === 'string') return reply.error(from)
  if (typeof to === 'string') return reply.error(to)
  let maxCount = Number.POSITIVE_INFINITY
  for (let at = 4; at < client.count; at += 2) {
    if (decodeLatin1(client.arg(at)).toLowerCase() !== 'count' || at + 1 === client.count) {
      return reply.error(SYNTAX)
    }
    const value = parseInteger(client.arg(at + 1))
    if (value === undefined) return reply.error(NO_INTEGER)
    maxCount = Math.max(0, Number(value))
  }
  const stream = streamAt(client)
  if (stream === undefined) return
  if (maxCount === 0 && stream.exists) return reply.nullArray()
  const { entries } = stream
  const start = entries.lowerBound(from)
  const end = to === ID_MAX ? entries.end : entries.lowerBound(to + 1n)
  const count = Math.max(0, Math.min(maxCount, end - start))
  const firstIndex = step === 1 ? start : end - 1
  replyEntries(reply, entriesAt(stream, firstIndex, count, step))
}

function xdel(client: Client): undefined {
  const ids = parseIds(client, 2)
  if (ids === undefined) return
  const stream = streamAt(client)
  if (stream === undefined) return
  let deletedCount = 0
  for (const id of ids) if (stream.delete(id)) deletedCount++
  client.reply.integer(deletedCount)
}

function xtrim(client: Client): undefined {
  const options = parseTrimmingOptions(client, 'xtrim')
  if (typeof options === 'string') return client.reply.error(options)
  const stream = streamAt(client)
  if (stream === undefined) return
  const { trimming } = options
  client.reply.integer(trimming === undefined ? 0 : trim(stream, trimming))
}

function xsetid(client: Client): undefined {
  const { reply } = client
  const lastId = parseId(client.arg(2))
  if (lastId === undefined) return reply.error(INVALID_ID)
  let addedCount: number | undefined
  let maxDeletedId = 0n
  for (let at = 3; at < client.count; at += 2) {
    const option = decodeLatin1(client.arg(at)).toLowerCase()
    if (at + 1 === client.count) return reply.error(SYNTAX)
    if (option === 'entriesadded') {
      const value = parseInteger(client.arg(at + 1))
      if (value === undefined) return reply.error(NO_INTEGER)
      if (value < 0) return reply.error('ERR entries_added must be positive')
      addedCount = Number(value)
    } else if (option === 'maxdeletedid') {
      const id = parseId(client.arg(at + 1))
      if (id === undefined) return reply.error(INVALID_ID)
      if (id > lastId) return reply.error(ID_BELOW_MAX_DELETED)
      maxDeletedId = id
    } else return reply.error(SYNTAX)
  }
  const stream = streamAt(client)
  if (stream === undefined) return
  if (!stream.exists) return reply.error(NO_KEY)
  const { entries } = stream
  const { count, end } = entries
  if (count > 0 && lastId < (entries.keyAt(end - 1) ?? 0n)) {
    return reply.error(ID_BELOW_LAST_ENTRY)
  }
  if (addedCount !== undefined && addedCount < count) {
    return reply.error(
      'ERR The entries_added specified in XSETID is smaller than the target stream length',
    )
  }
  stream.lastId = lastId
  stream.addedCount = addedCount ?? stream.addedCount
  if (maxDeletedId > 0n) stream.maxDeletedId = maxDeletedId
  stream.save()
  reply.raw(OK)
}

const ID_BELOW_MAX_DELETED =
  'ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id'
const ID_BELOW_LAST_ENTRY =
  'ERR The ID specified in XSETID is smaller than the target stream top item'
