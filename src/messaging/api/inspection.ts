/** Operations that inspect or delete a queue, topic or stream. */
import * as z from 'zod/mini'
import { ok } from '../../base/result.ts'
import type { BrokerResult, Partition } from '../broker.ts'
import { longPoll } from '../consumers/long-poll.ts'
import { RecordReader } from '../consumers/record-reader.ts'
import { withEmptyBody } from './consuming.ts'
import { messageOf } from './message.ts'
import { intBetween, MESSAGES_MAX, notFound, operation } from './operation.ts'
import { detailsOf } from './statistics.ts'

/**
 * Time for which `tail` waits for new messages after the offsets in `from`. It is short, so that an
 * interrupted command stops soon.
 */
const FOLLOW_WAIT_MS = 5_000

/**
 * Total size of message values beyond which a `tail` response stops growing. A response may span
 * many partitions.
 */
const TAIL_BYTES = 4 * 1_024 ** 2

type Message = ReturnType<typeof messageOf>

export const stats = operation({}, async (target) => {
  const { broker, kind, name } = target
  const found = detailsOf(broker).find((details) => details.kind === kind && details.name === name)
  return found === undefined ? notFound(target) : ok(found)
})

export const tail = operation(
  { count: intBetween(0, MESSAGES_MAX, 10), from: z.optional(z.array(z.int())) },
  async (target, { count, from }) => {
    const { broker, kind, name, caller } = target
    const location = broker.locate(kind, name)
    if (!location.ok) return location
    const logs = location.value.namespace.topic(location.value.name)?.logs
    if (logs === undefined) return notFound(target)
    if (from === undefined) return readLast(logs, count)
    const next = logs.map((_, index) => from[index] ?? 0)
    const messages = await longPoll(broker.stores.timers, {
      caller,
      waitMs: FOLLOW_WAIT_MS,
      watch: (wake) => logs.map((log) => log.onAppend(wake)),
      attempt: () => readNext(logs, next),
    })
    return messages.ok ? ok({ messages: messages.value, next }) : messages
  },
)

export const deleteDestination = operation({}, async ({ broker, kind, name }) => {
  const location = broker.locateOwned(kind, name)
  if (!location.ok) return location
  const { namespace, name: storedName } = location.value
  const unsubscribed = await namespace.subscriptions.deleteAll(
    ({ source }) => source === storedName,
  )
  if (!unsubscribed.ok) return unsubscribed
  const deleted = await namespace.delete(storedName)
  if (!deleted.ok) return deleted
  // A concurrent send or receive may have created a subscription again.
  return withEmptyBody(await namespace.subscriptions.deleteOrphans())
})

async function readLast(logs: readonly Partition[], count: number) {
  const next = logs.map(({ endOffset }) => endOffset)
  let last: Message[] = []
  for (const [partition, log] of logs.entries()) {
    const endOffset = next[partition] ?? 0
    const reader = new RecordReader(log)
    let offset = Math.max(log.startOffset, endOffset - count)
    while (offset < endOffset) {
      const read = await reader.read(offset, endOffset - offset)
      if (!read.ok) return read
      const lastRecord = read.value.at(-1)
      offset = lastRecord === undefined ? endOffset : lastRecord.offset + 1
      const messages = read.value.map((record) => messageOf(record, partition))
      last = newest([...last, ...messages], count)
    }
  }
  return ok({ messages: last, next })
}

/** Reads from the offsets in `next`, and advances them past the returned messages. */
async function readNext(
  logs: readonly Partition[],
  next: number[],
): Promise<BrokerResult<Message[]>> {
  const messages: Message[] = []
  let sizeBytes = 0
  for (const [partition, log] of logs.entries()) {
    if (sizeBytes > TAIL_BYTES) break
    const from = Math.min(Math.max(next[partition] ?? 0, log.startOffset), log.endOffset)
    const read = await new RecordReader(log).read(from, MESSAGES_MAX)
    if (!read.ok) return read
    for (const record of read.value) {
      messages.push(messageOf(record, partition))
      next[partition] = record.offset + 1
      sizeBytes += record.value?.length ?? 0
    }
  }
  return ok(messages.sort(byTime))
}

/**
 * Returns the newest `count` messages, oldest first. Omits the older ones once the newer ones
 * exceed `TAIL_BYTES`.
 */
function newest(messages: readonly Message[], count: number): Message[] {
  const newestFirst = messages.toSorted(byTime).slice(-count).reverse()
  const selected: Message[] = []
  let sizeBytes = 0
  for (const message of newestFirst) {
    if (sizeBytes > TAIL_BYTES) break
    selected.push(message)
    sizeBytes += message.value?.length ?? 0
  }
  return selected.reverse()
}

function byTime(a: Message, b: Message): number {
  return a.timestampMs - b.timestampMs
}
