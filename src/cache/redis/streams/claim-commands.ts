import type { Commands } from '../command.ts'
import { NO_INTEGER, SYNTAX } from '../errors.ts'
import { integerIn, textOf } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { copyOf, STREAM } from '../values.ts'
import { replyEntries, type StreamEntry } from './entry.ts'
import type { Consumer } from './group.ts'
import { ID_MAX, INVALID_ID, idIn, idText, lowestIn, type StreamId } from './id.ts'
import { type GroupedStream, groupAt } from './lookup.ts'

const KEY = [1, 1, 1] as const

/** A consumer takes over what others have got and not acknowledged. */
export const STREAM_CLAIM_COMMANDS: Commands = {
  xclaim: { arity: -6, keys: KEY, isWrite: true, run: xclaim },
  xautoclaim: { arity: -6, keys: KEY, isWrite: true, run: xautoclaim },
}

type Claiming = {
  /** The entry must not have been delivered for at least this long. */
  readonly idleMsMin: number
  /** When it counts as delivered. */
  readonly timeMs: number
  /**
   * How often it counts as delivered; undefined: once more, or with `isOnlyId` as often as before.
   */
  readonly count: number | undefined
  readonly isOnlyId: boolean
  /** Also what nobody has got. */
  readonly isForced: boolean
}

/** The result of one claim: the entry, if the consumer has it now. */
type Claimed = StreamEntry | 'deleted' | 'refused'

function claim(
  { stream, group }: GroupedStream,
  consumer: Consumer,
  id: StreamId,
  how: Claiming,
  nowMs: number,
): Claimed {
  const delivery = group.delivery(id)
  const fields = stream.entries.get(id)
  if (fields === undefined) {
    group.acknowledge(id)
    return 'deleted'
  }
  if (delivery === undefined && !how.isForced) return 'refused'
  if (delivery !== undefined && nowMs - delivery.timeMs < how.idleMsMin) return 'refused'
  const count = how.count ?? (delivery?.count ?? 0) + (how.isOnlyId ? 0 : 1)
  group.deliver(id, { consumer: consumer.number, timeMs: how.timeMs, count })
  return { id, fields }
}

/** Answers with what the consumer has now. */
function replyClaimed(
  { reply }: Client,
  claimed: readonly StreamEntry[],
  isOnlyId: boolean,
): undefined {
  if (!isOnlyId) return replyEntries(reply, claimed)
  reply.array(claimed.length)
  for (const { id } of claimed) reply.text(idText(id))
}

function isEntry(claimed: Claimed): claimed is StreamEntry {
  return typeof claimed === 'object'
}

function xclaim(client: Client): undefined {
  const { reply } = client
  const nowMs = Math.floor(client.nowMs)
  const grouped = groupAt(client, client.growing(client.arg(1), STREAM))
  if (grouped === undefined) return
  const idleMsMin = integerIn(client.arg(4))
  if (idleMsMin === undefined) {
    return reply.error('ERR Invalid min-idle-time argument for XCLAIM')
  }
  const ids: StreamId[] = []
  for (let at = 5; at < client.count; at++) {
    const id = idIn(client.arg(at))
    if (id === undefined) break
    ids.push(id)
  }
  const options = optionsIn(client, 5 + ids.length, nowMs)
  if (typeof options === 'string') return reply.error(options)
  const how = { ...options, idleMsMin: Number(idleMsMin) }
  const { group } = grouped
  if (options.last > group.last) {
    group.last = options.last
    group.save()
  }
  const consumer = group.welcome(copyOf(client.arg(3)), nowMs)
  const claimed = ids.map((id) => claim(grouped, consumer, id, how, nowMs)).filter(isEntry)
  const activeMs = claimed.length > 0 ? nowMs : consumer.activeMs
  group.note({ ...consumer, seenMs: nowMs, activeMs })
  replyClaimed(client, claimed, how.isOnlyId)
}

type Options = Omit<Claiming, 'idleMsMin'> & { readonly last: StreamId }

/** The options of XCLAIM; a text says what is wrong. */
function optionsIn(client: Client, first: number, nowMs: number): Options | string {
  let timeMs = nowMs
  let count: number | undefined
  let last = 0n
  const signs = new Set<string>()
  for (let at = first; at < client.count; at++) {
    const option = textOf(client.arg(at)).toLowerCase()
    if (option === 'force' || option === 'justid') {
      signs.add(option)
      continue
    }
    const isKnown = ['idle', 'time', 'retrycount', 'lastid'].includes(option)
    if (!isKnown || ++at === client.count) {
      return `ERR Unrecognized XCLAIM option '${option.slice(0, OPTION_SHOWN)}'`
    }
    if (option === 'lastid') {
      const id = idIn(client.arg(at))
      if (id === undefined) return INVALID_ID
      last = id
      continue
    }
    const given = integerIn(client.arg(at))
    if (given === undefined) {
      return `ERR Invalid ${option.toUpperCase()} option argument for XCLAIM`
    }
    if (option === 'idle') timeMs = nowMs - Number(given)
    else if (option === 'time') timeMs = Number(given)
    else if (given >= 0) count = Number(given)
  }
  // Clients compute times with clocks of their own.
  if (timeMs < 0 || timeMs > nowMs) timeMs = nowMs
  return { timeMs, count, last, isForced: signs.has('force'), isOnlyId: signs.has('justid') }
}

function xautoclaim(client: Client): undefined {
  const { reply } = client
  const nowMs = Math.floor(client.nowMs)
  const idleMsMin = integerIn(client.arg(4))
  if (idleMsMin === undefined) {
    return reply.error('ERR Invalid min-idle-time argument for XAUTOCLAIM')
  }
  const start = lowestIn(client.arg(5))
  if (typeof start === 'string') return reply.error(start)
  let most = COUNT
  let isOnlyId = false
  for (let at = 6; at < client.count; at++) {
    const option = textOf(client.arg(at)).toLowerCase()
    if (option === 'justid') isOnlyId = true
    else if (option === 'count' && at + 1 < client.count) {
      const given = integerIn(client.arg(++at))
      if (given === undefined) return reply.error(NO_INTEGER)
      if (given < 1 || given > COUNT_MAX) return reply.error('ERR COUNT must be > 0')
      most = Number(given)
    } else return reply.error(SYNTAX)
  }
  const grouped = groupAt(client, client.growing(client.arg(1), STREAM))
  if (grouped === undefined) return
  const { group } = grouped
  const consumer = group.welcome(copyOf(client.arg(3)), nowMs)
  const how = {
    idleMsMin: Number(idleMsMin),
    timeMs: nowMs,
    count: undefined,
    isOnlyId,
    isForced: false,
  }
  const claimed: StreamEntry[] = []
  const deleted: StreamId[] = []
  let next: StreamId | undefined = pendingFrom(grouped, start)
  let tries = most * TRIES
  while (next !== undefined && tries-- > 0 && claimed.length + deleted.length < most) {
    const result = claim(grouped, consumer, next, how, nowMs)
    if (result === 'deleted') deleted.push(next)
    else if (result !== 'refused') claimed.push(result)
    next = next === ID_MAX ? undefined : pendingFrom(grouped, next + 1n)
  }
  const activeMs = claimed.length > 0 ? nowMs : consumer.activeMs
  group.note({ ...consumer, seenMs: nowMs, activeMs })
  reply.array(3)
  reply.text(idText(next ?? 0n))
  replyClaimed(client, claimed, isOnlyId)
  reply.array(deleted.length)
  for (const id of deleted) reply.text(idText(id))
}

/** The first one that is not before this id. */
function pendingFrom({ group: { pending } }: GroupedStream, id: StreamId): StreamId | undefined {
  const place = pending.placeOf(id)
  return place < pending.end ? pending.keyAt(place) : undefined
}

const COUNT = 100
/** As in Redis. */
const COUNT_MAX = 2 ** 59
/** Pending entries that are examined for each one that is requested. */
const TRIES = 10
const OPTION_SHOWN = 128
