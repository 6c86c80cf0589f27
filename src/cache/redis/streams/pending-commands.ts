import type { Commands } from '../command.ts'
import { NO_INTEGER, SYNTAX } from '../errors.ts'
import { integerIn, textOf } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { copyOf, STREAM } from '../values.ts'
import type { Delivery, Group } from './group.ts'
import { highestIn, idsIn, idText, lowestIn, type StreamId } from './id.ts'
import { groupAt, groupIn } from './lookup.ts'

const KEY = [1, 1, 1] as const

/** What the consumers of a group have got and not acknowledged. */
export const STREAM_PENDING_COMMANDS: Commands = {
  xack: {
    arity: -4,
    keys: KEY,
    isWrite: true,
    run: (client) => {
      const ids = idsIn(client, 3)
      const items = ids && client.collection(client.arg(1), STREAM)
      if (items === undefined) return
      const group = groupIn(items, client.arg(2))?.group
      client.reply.integer(ids?.filter((id) => group?.acknowledge(id)).length ?? 0)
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
    const { count } = group.ownOf(number)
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
  const asked = askedIn(client)
  if (typeof asked === 'string') return reply.error(asked)
  const group = groupAt(client, client.collection(client.arg(1), STREAM))?.group
  if (group === undefined) return
  const found = find(group, asked, Math.floor(client.nowMs))
  reply.array(found.length)
  for (const { id, consumer, idleMs, count } of found) {
    reply.array(4)
    reply.text(idText(id))
    reply.bulk(group.nameOf(consumer) ?? new Uint8Array(0))
    reply.integer(idleMs)
    reply.integer(count)
  }
}

type Asked = {
  readonly from: StreamId
  readonly to: StreamId
  readonly most: number
  readonly idleMsMin: number
  readonly consumer: Uint8Array | undefined
}

/** `[IDLE ms] start end count [consumer]`; a text says what is wrong. */
function askedIn(client: Client): Asked | string {
  const hasIdle = textOf(client.arg(3)).toLowerCase() === 'idle'
  const first = hasIdle ? 5 : 3
  if (client.count < first + 3 || client.count > first + 4) return SYNTAX
  const idleMsMin = hasIdle ? integerIn(client.arg(4)) : 0
  const most = integerIn(client.arg(first + 2))
  if (idleMsMin === undefined || most === undefined) return NO_INTEGER
  const [from, to] = [lowestIn(client.arg(first)), highestIn(client.arg(first + 1))]
  if (typeof from === 'string') return from
  if (typeof to === 'string') return to
  const consumer = client.count > first + 3 ? copyOf(client.arg(first + 3)) : undefined
  return { from, to, most: Number(most), idleMsMin: Number(idleMsMin), consumer }
}

type Found = Delivery & { readonly id: StreamId; readonly idleMs: number }

function find(group: Group, asked: Asked, nowMs: number): readonly Found[] {
  const { from, to, most, idleMsMin, consumer: name } = asked
  const consumer = name && group.consumer(name)
  if (name !== undefined && consumer === undefined) return []
  const ids = consumer === undefined ? group.pending : group.ownOf(consumer.number)
  const found: Found[] = []
  const { end } = ids
  for (let place = ids.placeOf(from); place < end && found.length < most; place++) {
    const id = ids.keyAt(place)
    if (id === undefined || id > to) break
    const delivery = group.delivery(id)
    if (delivery === undefined) continue
    const idleMs = Math.max(0, nowMs - delivery.timeMs)
    if (idleMs >= idleMsMin) found.push({ ...delivery, id, idleMs })
  }
  return found
}
