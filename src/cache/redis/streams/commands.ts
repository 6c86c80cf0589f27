import type { Span } from '../../engine.ts'
import type { Commands } from '../command.ts'
import { NO_INTEGER, NO_KEY, SYNTAX } from '../errors.ts'
import { integerIn, textOf } from '../protocol/number.ts'
import { OK } from '../protocol/reply.ts'
import type { Client } from '../server/client.ts'
import { STREAM } from '../values.ts'
import { STREAM_CLAIM_COMMANDS } from './claim-commands.ts'
import { encodeFields, entriesAt, replyEntries } from './entry.ts'
import { STREAM_GROUP_COMMANDS } from './group-commands.ts'
import {
  highestIn,
  ID_MAX,
  INVALID_ID,
  idIn,
  idOf,
  idsIn,
  idText,
  lowestIn,
  type StreamId,
} from './id.ts'
import { STREAM_INFO_COMMANDS } from './info-commands.ts'
import { streamAt } from './lookup.ts'
import { STREAM_PENDING_COMMANDS } from './pending-commands.ts'
import { STREAM_READ_COMMANDS } from './read-commands.ts'
import { Stream } from './stream.ts'
import { trim, trimmingIn } from './trimming.ts'

const KEY = [1, 1, 1] as const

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
  const options = trimmingIn(client, true)
  if (typeof options === 'string') return reply.error(options)
  const { trimming, mayBegin, next } = options
  const fieldCount = client.count - next - 1
  if (fieldCount < 2 || fieldCount % 2 === 1) {
    return reply.error("ERR wrong number of arguments for 'xadd' command")
  }
  const idAfter = parseNewId(client.arg(next), Math.floor(client.nowMs))
  if (typeof idAfter === 'string') return reply.error(idAfter)
  const items = client.collectionForWrite(client.arg(1), STREAM)
  if (items === undefined) return
  const stream = new Stream(items)
  if (!stream.isThere && !mayBegin) return reply.null()
  if (stream.last === ID_MAX) {
    return reply.error(
      'ERR The stream has exhausted the last possible ID, unable to add more items',
    )
  }
  const id = idAfter(stream.last)
  if (id === undefined || id <= stream.last) {
    return reply.error(
      'ERR The ID specified in XADD is equal or smaller than the target stream top item',
    )
  }
  stream.add(id, encodeFields(client, next + 1))
  if (trimming !== undefined) trim(stream, trimming)
  reply.text(idText(id))
}

/**
 * Parses the id argument of XADD: `*`, `ms-*` or an explicit id. Returns a function that computes
 * the new id from the stream's last id, or an error.
 */
function parseNewId(
  requested: Span,
  nowMs: number,
): ((last: StreamId) => StreamId | undefined) | string {
  const text = requested.end - requested.start > WILDCARD_ID_BYTES_MAX ? '' : textOf(requested)
  if (text === '*') {
    const now = BigInt(nowMs) << 64n
    return (last) => (now > last ? now : last + 1n)
  }
  const [, ms] = /^(\d+)-\*$/.exec(text) ?? []
  const id = ms === undefined ? idIn(requested) : idOf(BigInt(ms), 0n)
  if (id === undefined) return INVALID_ID
  if (ms !== undefined) {
    const ifSameMillisecond = (next: StreamId) => (next >> 64n === id >> 64n ? next : undefined)
    return (last) => (id > last ? id : ifSameMillisecond(last + 1n))
  }
  return id === 0n ? 'ERR The ID specified in XADD must be greater than 0-0' : () => id
}

/** Longest id argument with a wildcard: a 64-bit number followed by `-*`. */
const WILDCARD_ID_BYTES_MAX = 22

/** Handles XRANGE, or XREVRANGE if `step` is -1. */
function xrange(client: Client, step: 1 | -1): undefined {
  const { reply } = client
  const [first, last] = step === 1 ? [2, 3] : [3, 2]
  const [from, to] = [lowestIn(client.arg(first)), highestIn(client.arg(last))]
  if (typeof from === 'string') return reply.error(from)
  if (typeof to === 'string') return reply.error(to)
  let maxCount = Number.POSITIVE_INFINITY
  for (let at = 4; at < client.count; at += 2) {
    if (textOf(client.arg(at)).toLowerCase() !== 'count' || at + 1 === client.count) {
      return reply.error(SYNTAX)
    }
    const given = integerIn(client.arg(at + 1))
    if (given === undefined) return reply.error(NO_INTEGER)
    maxCount = Math.max(0, Number(given))
  }
  const stream = streamAt(client)
  if (stream === undefined) return
  if (maxCount === 0 && stream.isThere) return reply.nullArray()
  const { entries } = stream
  const start = entries.lowerBound(from)
  const end = to === ID_MAX ? entries.end : entries.lowerBound(to + 1n)
  const count = Math.max(0, Math.min(maxCount, end - start))
  replyEntries(reply, entriesAt(stream, step === 1 ? start : end - 1, count, step))
}

function xdel(client: Client): undefined {
  const ids = idsIn(client, 2)
  if (ids === undefined) return
  const stream = streamAt(client)
  if (stream === undefined) return
  client.reply.integer(ids.filter((id) => stream.delete(id)).length)
}

function xtrim(client: Client): undefined {
  const options = trimmingIn(client, false)
  if (typeof options === 'string') return client.reply.error(options)
  const stream = streamAt(client)
  if (stream === undefined) return
  const { trimming } = options
  client.reply.integer(trimming === undefined ? 0 : trim(stream, trimming))
}

function xsetid(client: Client): undefined {
  const { reply } = client
  const last = idIn(client.arg(2))
  if (last === undefined) return reply.error(INVALID_ID)
  let added: number | undefined
  let greatestDeleted = 0n
  for (let at = 3; at < client.count; at += 2) {
    const option = textOf(client.arg(at)).toLowerCase()
    if (at + 1 === client.count) return reply.error(SYNTAX)
    if (option === 'entriesadded') {
      const given = integerIn(client.arg(at + 1))
      if (given === undefined) return reply.error(NO_INTEGER)
      if (given < 0) return reply.error('ERR entries_added must be positive')
      added = Number(given)
    } else if (option === 'maxdeletedid') {
      const given = idIn(client.arg(at + 1))
      if (given === undefined) return reply.error(INVALID_ID)
      if (given > last) return reply.error(`${ID_TOO_SMALL} provided max_deleted_entry_id`)
      greatestDeleted = given
    } else return reply.error(SYNTAX)
  }
  const stream = streamAt(client)
  if (stream === undefined) return
  if (!stream.isThere) return reply.error(NO_KEY)
  const { entries } = stream
  const { count, end } = entries
  if (count > 0 && last < (entries.keyAt(end - 1) ?? 0n)) {
    return reply.error(`${ID_TOO_SMALL} target stream top item`)
  }
  if (added !== undefined && added < count) {
    return reply.error(
      'ERR The entries_added specified in XSETID is smaller than the target stream length',
    )
  }
  stream.last = last
  stream.added = added ?? stream.added
  if (greatestDeleted > 0n) stream.greatestDeleted = greatestDeleted
  stream.save()
  reply.raw(OK)
}

const ID_TOO_SMALL = 'ERR The ID specified in XSETID is smaller than the'
