import { type Commands, KEY } from '../command.ts'
import { NO_INTEGER, SYNTAX } from '../errors.ts'
import { decodeLatin1, parseInteger } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { copyOf, STREAM } from '../values.ts'
import { replyEntries, type StreamEntry } from './entry.ts'
import type { Consumer } from './group.ts'
import { ID_MAX, INVALID_ID, idText, parseId, parseRangeStart, type StreamId } from './id.ts'
import { type GroupedStream, groupAt } from './lookup.ts'

/** Commands with which a consumer takes over other consumers' unacknowledged entries. */
export const STREAM_CLAIM_COMMANDS: Commands = {
  xclaim: { arity: -6, keys: KEY, isWrite: true, run: xclaim },
  xautoclaim: { arity: -6, keys: KEY, isWrite: true, run: xautoclaim },
}

type ClaimOptions = {
  /** Minimum time since the entry's last delivery. */
  readonly idleMsMin: number
  /** The delivery time to record. */
  readonly timeMs: number
  /** The delivery count to record. If undefined, the count is incremented, except with JUSTID. */
  readonly count: number | undefined
  readonly isJustId: boolean
  /** FORCE: also claim an entry that is not pending. */
  readonly isForced: boolean
}

/**
 * The claimed entry, `deleted` if the stream does not have the entry, or `refused` if the entry is
 * not pending or not idle for long enough.
 */
type ClaimResult = StreamEntry | 'deleted' | 'refused'

/** Transfers an entry to `consumer`. A deleted entry is removed from the pending lists instead. */
function claim(
  { stream, group }: GroupedStream,
  consumer: Consumer,
  id: StreamId,
  claimOptions: ClaimOptions,
  nowMs: number,
): ClaimResult {
  const delivery = group.delivery(id)
  const fields = stream.entries.get(id)
  if (fields === undefined) {
    group.acknowledge(id)
    return 'deleted'
  }
  if (delivery === undefined && !claimOptions.isForced) return 'refused'
  if (delivery !== undefined && nowMs - delivery.timeMs < claimOptions.idleMsMin) return 'refused'
  const increment = claimOptions.isJustId ? 0 : 1
  const previousCount = delivery?.count ?? 0
  const count = claimOptions.count ?? previousCount + increment
  group.deliver(id, { consumer: consumer.number, timeMs: claimOptions.timeMs, count })
  return { id, fields }
}

/** Replies with the claimed entries, or only with their ids. */
function replyClaimed(
  { reply }: Client,
  claimed: readonly StreamEntry[],
  isJustId: boolean,
): undefined {
  if (!isJustId) return replyEntries(reply, claimed)
  reply.array(claimed.length)
  for (const { id } of claimed) reply.text(idText(id))
}

function isEntry(result: ClaimResult): result is StreamEntry {
  return typeof result === 'object'
}

function xclaim(client: Client): undefined {
  const { reply } = client
  const nowMs = Math.floor(client.nowMs)
  const grouped = groupAt(client, client.collectionForWrite(client.arg(1), STREAM))
  if (grouped === undefined) return
  const idleMsMin = parseInteger(client.arg(4))
  if (idleMsMin === undefined) {
    return reply.error('ERR Invalid min-idle-time argument for XCLAIM')
  }
  const ids: StreamId[] = []
  for (let at = 5; at < client.count; at++) {
    const id = parseId(client.arg(at))
    if (id === undefined) break
    ids.push(id)
  }
  const options = parseOptions(client, 5 + ids.length, nowMs)
  if (typeof options === 'string') return reply.error(options)
  const claimOptions = { ...options, idleMsMin: Number(idleMsMin) }
  const { group } = grouped
  if (options.lastId > group.lastId) {
    group.lastId = options.lastId
    group.save()
  }
  const consumer = group.ensureConsumer(copyOf(client.arg(3)), nowMs)
  const claimed = ids.map((id) => claim(grouped, consumer, id, claimOptions, nowMs)).filter(isEntry)
  const activeMs = claimed.length > 0 ? nowMs : consumer.activeMs
  group.saveConsumer({ ...consumer, seenMs: nowMs, activeMs })
  replyClaimed(client, claimed, claimOptions.isJustId)
}

type XclaimOptions = Omit<ClaimOptions, 'idleMsMin'> & { readonly lastId: StreamId }

/** Parses the options of XCLAIM. Returns them or an error. */
function parseOptions(client: Client, first: number, nowMs: number): XclaimOptions | string {
  let timeMs = nowMs
  let count: number | undefined
  let lastId = 0n
  const flags = new Set<string>()
  for (let at = first; at < client.count; at++) {
    const option = decodeLatin1(client.arg(at)).toLowerCase()
    if (option === 'force' || option === 'justid') {
      flags.add(option)
      continue
    }
    const isKnown = ['idle', 'time', 'retrycount', 'lastid'].includes(option)
    at++
    if (!isKnown || at === client.count) {
      return `ERR Unrecognized XCLAIM option '${option.slice(0, SHOWN_OPTION_LENGTH_MAX)}'`
    }
    if (option === 'lastid') {
      const id = parseId(client.arg(at))
      if (id === undefined) return INVALID_ID
      lastId = id
      continue
    }
    const value = parseInteger(client.arg(at))
    if (value === undefined) {
      return `ERR Invalid ${option.toUpperCase()} option argument for XCLAIM`
    }
    if (option === 'idle') timeMs = nowMs - Number(value)
    else if (option === 'time') timeMs = Number(value)
    else if (value >= 0) count = Number(value)
  }
  // The client's clock may differ from the server's, so an impossible time is not an error.
  if (timeMs < 0 || timeMs > nowMs) timeMs = nowMs
  return { timeMs, count, lastId, isForced: flags.has('force'), isJustId: flags.has('justid') }
}

function xautoclaim(client: Client): undefined {
  const { reply } = client
  const nowMs = Math.floor(client.nowMs)
  const idleMsMin = parseInteger(client.arg(4))
  if (idleMsMin === undefined) {
    return reply.error('ERR Invalid min-idle-time argument for XAUTOCLAIM')
  }
  const start = parseRangeStart(client.arg(5))
  if (typeof start === 'string') return reply.error(start)
  let maxCount = DEFAULT_COUNT
  let isJustId = false
  for (let at = 6; at < client.count; at++) {
    const option = decodeLatin1(client.arg(at)).toLowerCase()
    if (option === 'justid') isJustId = true
    else if (option === 'count' && at + 1 < client.count) {
      const count = parseInteger(client.arg(++at))
      if (count === undefined) return reply.error(NO_INTEGER)
      if (count < 1 || count > COUNT_MAX) return reply.error('ERR COUNT must be > 0')
      maxCount = Number(count)
    } else return reply.error(SYNTAX)
  }
  const grouped = groupAt(client, client.collectionForWrite(client.arg(1), STREAM))
  if (grouped === undefined) return
  const { group } = grouped
  const consumer = group.ensureConsumer(copyOf(client.arg(3)), nowMs)
  const claimOptions = {
    idleMsMin: Number(idleMsMin),
    timeMs: nowMs,
    count: undefined,
    isJustId,
    isForced: false,
  }
  const claimed: StreamEntry[] = []
  const deleted: StreamId[] = []
  let nextId: StreamId | undefined = pendingFrom(grouped, start)
  let attemptsLeft = maxCount * ATTEMPTS_PER_ENTRY
  while (nextId !== undefined && attemptsLeft > 0 && claimed.length + deleted.length < maxCount) {
    attemptsLeft--
    const result = claim(grouped, consumer, nextId, claimOptions, nowMs)
    if (result === 'deleted') deleted.push(nextId)
    else if (result !== 'refused') claimed.push(result)
    nextId = nextId === ID_MAX ? undefined : pendingFrom(grouped, nextId + 1n)
  }
  const activeMs = claimed.length > 0 ? nowMs : consumer.activeMs
  group.saveConsumer({ ...consumer, seenMs: nowMs, activeMs })
  reply.array(3)
  reply.text(idText(nextId ?? 0n))
  replyClaimed(client, claimed, isJustId)
  reply.array(deleted.length)
  for (const id of deleted) reply.text(idText(id))
}

/** Returns the first pending id that is not less than `id`. */
function pendingFrom({ group: { pending } }: GroupedStream, id: StreamId): StreamId | undefined {
  const index = pending.lowerBound(id)
  return index < pending.end ? pending.keyAt(index) : undefined
}

const DEFAULT_COUNT = 100
/** Largest accepted COUNT, as in Redis. */
const COUNT_MAX = 2 ** 59
/** Maximum number of pending entries that XAUTOCLAIM examines per requested entry. */
const ATTEMPTS_PER_ENTRY = 10
const SHOWN_OPTION_LENGTH_MAX = 128
