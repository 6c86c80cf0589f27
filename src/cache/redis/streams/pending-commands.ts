import { type Commands, KEY } from '../command.ts'
import { NO_INTEGER, SYNTAX } from '../errors.ts'
import { decodeLatin1, parseInteger } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { copyOf, STREAM } from '../values.ts'
import type { Delivery, Group } from './group.ts'
import { idText, parseIds, parseRangeEnd, parseRangeStart, type StreamId } from './id.ts'
import { findGroup, groupAt } from './lookup.ts'

/** Commands that list and acknowledge a group's pending entries. */
export const STREAM_PENDING_COMMANDS: Commands = {
  xack: {
    arity: -4,
    keys: KEY,
    isWrite: true,
    run: (client) => {
      const ids = parseIds(client, 3)
      if (ids === undefined) return
      const items = client.collection(client.arg(1), STREAM)
      if (items === undefined) return
      const group = findGroup(items, client.arg(2))?.group
      if (group === undefined) return client.reply.integer(0)
      let acknowledgedCount = 0
      for (const id of ids) if (group.acknowledge(id)) acknowledgedCount++
      client.reply.integer(acknowledgedCount)
    },
  },
  xpending: {
    arity: -3,
    keys: KEY,
    run: (client) => {
      if (client.count === 3) summarize(client)
      else list(client)
    },
  },
}

function summarize(client: Client): undefined {
  const { reply } = client
  const group = groupAt(client, client.collection(client.arg(1), STREAM))?.group
  if (group === undefined) return
  const { start, end } = group.pending
  reply.array(4)
  reply.integer(end - start)
  if (start === end) {
    reply.null()
    reply.null()
    return reply.nullArray()
  }
  reply.text(idText(group.pending.keyAt(start) ?? 0n))
  reply.text(idText(group.pending.keyAt(end - 1) ?? 0n))
  const consumers = group.consumers().flatMap(({ name, number }) => {
    const { count } = group.pendingOf(number)
    return count === 0 ? [] : { name, count }
  })
  reply.array(consumers.length)
  for (const { name, count } of consumers) {
    reply.array(2)
    reply.bulk(name)
    reply.text(`${count}`)
  }
}

function list(client: Client): undefined {
  const { reply } = client
  const query = parseQuery(client)
  if (typeof query === 'string') return reply.error(query)
  const group = groupAt(client, client.collection(client.arg(1), STREAM))?.group
  if (group === undefined) return
  const entries = findPending(group, query, Math.floor(client.nowMs))
  reply.array(entries.length)
  for (const { id, consumer, idleMs, count } of entries) {
    reply.array(4)
    reply.text(idText(id))
    reply.bulk(group.nameOf(consumer) ?? new Uint8Array(0))
    reply.integer(idleMs)
    reply.integer(count)
  }
}

type PendingQuery = {
  readonly from: StreamId
  readonly to: StreamId
  readonly maxCount: number
  readonly idleMsMin: number
  readonly consumer: Uint8Array | undefined
}

/** Parses `[IDLE ms] start end count [consumer]`. Returns the query or an error. */
function parseQuery(client: Client): PendingQuery | string {
  const hasIdle = decodeLatin1(client.arg(3)).toLowerCase() === 'idle'
  const first = hasIdle ? 5 : 3
  const positionalCount = client.count - first
  const hasConsumer = positionalCount === 4
  if (positionalCount !== 3 && !hasConsumer) return SYNTAX
  const idleMsMin = hasIdle ? parseInteger(client.arg(4)) : 0
  const maxCount = parseInteger(client.arg(first + 2))
  if (idleMsMin === undefined || maxCount === undefined) return NO_INTEGER
  const [from, to] = [parseRangeStart(client.arg(first)), parseRangeEnd(client.arg(first + 1))]
  if (typeof from === 'string') return from
  if (typeof to === 'string') return to
  const consumer = hasConsumer ? copyOf(client.arg(first + 3)) : undefined
  return { from, to, maxCount: Number(maxCount), idleMsMin: Number(idleMsMin), consumer }
}

type PendingEntry = Delivery & { readonly id: StreamId; readonly idleMs: number }

function findPending(group: Group, query: PendingQuery, nowMs: number): readonly PendingEntry[] {
  const { from, to, maxCount, idleMsMin, consumer: name } = query
  const consumer = name && group.consumer(name)
  if (name !== undefined && consumer === undefined) return []
  const ids = consumer === undefined ? group.pending : group.pendingOf(consumer.number)
  const entries: PendingEntry[] = []
  const { end } = ids
  for (let index = ids.lowerBound(from); index < end && entries.length < maxCount; index++) {
    const id = ids.keyAt(index)
    if (id === undefined || id > to) break
    const delivery = group.delivery(id)
    if (delivery === undefined) continue
    const idleMs = Math.max(0, nowMs - delivery.timeMs)
    if (idleMs >= idleMsMin) entries.push({ ...delivery, id, idleMs })
  }
  return entries
}
