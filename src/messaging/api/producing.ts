/** Send and request-reply operations. */
import * as z from 'zod/mini'
import { err, ok } from '../../base/result.ts'
import type { BrokerResult, Partition } from '../broker.ts'
import type { Reply } from '../consumers/replies.ts'
import { encodeBatch, type NewRecord, partitionOfKey } from '../records/index.ts'
import { refuse } from '../refusal.ts'
import { contentOf, recordOf, SentMessage } from './message.ts'
import { intBetween, MESSAGES_MAX, type OperationTarget, operation } from './operation.ts'

/** Limit on the request-reply timeout. Slower replies should be sent as separate messages. */
export const REQUEST_MS_MAX = 300_000

/** Round-robin counter for messages without a key. It advances once per request. */
let roundRobin = 0

export const send = operation(
  {
    messages: z.array(SentMessage).check(z.minLength(1), z.maxLength(MESSAGES_MAX)),
    confirm: z._default(z.boolean(), true),
  },
  async (target, { messages, confirm }) => {
    const logs = await ensureLogs(target)
    if (!logs.ok) return logs
    const batches = splitByPartition(
      messages,
      logs.value.length,
      target.broker.stores.clock.nowMs(),
    )
    if (!batches.ok) return batches
    const positions: { partition: number; offset: number }[] = []
    const appends = batches.value.map(async ({ partition, records, indexes }) => {
      const appended = await logs.value[partition]?.append(encodeBatch(records))
      if (appended?.ok) {
        for (const [batchIndex, requestIndex] of indexes.entries()) {
          positions[requestIndex] = { partition, offset: appended.value + batchIndex }
        }
      } else if (appended !== undefined && !confirm) {
        const fields = { [target.kind]: target.name, kind: appended.error.kind }
        target.broker.warn(fields, 'messages that were sent with confirm: false were rejected')
      }
      return appended
    })
    if (!confirm) return ok({ positions: [] })
    const results = await Promise.all(appends)
    const refusals = results.filter((result) => result?.ok === false)
    // Prefer `outcome-unknown`: after other errors, clients assume no effect and resend everything.
    const refusal = refusals.find(({ error }) => error.kind === 'outcome-unknown') ?? refusals[0]
    if (refusal === undefined) return ok({ positions })
    if (positions.length === 0) return refusal
    return refuse(
      'outcome-unknown',
      `Only some partitions accepted their messages. ${refusal.error.detail}`,
    )
  },
)

export const request = operation(
  { message: SentMessage, timeoutMs: intBetween(1, REQUEST_MS_MAX, 10_000) },
  async (target, { message, timeoutMs }) => {
    const { broker, caller, name } = target
    const location = broker.locate('queue', name)
    if (!location.ok) return location
    const { subscriptions } = location.value.namespace
    const log = await subscriptions.ensureLogForSend(location.value.name, broker.blueprint)
    if (!log.ok) return log
    const { clock, timers, newId } = broker.stores
    const id = newId()
    const { promise, resolve } = Promise.withResolvers<Reply | undefined>()
    const record = subscriptions.replies.expect(id, recordOf(message, clock.nowMs()), resolve)
    const giveUp = () => resolve(undefined)
    const { cancel } = timers.after(timeoutMs, giveUp)
    const cleanUps = [cancel, caller.onGone(giveUp), broker.onClose(giveUp)]
    const appended = await log.value.append(encodeBatch([record]))
    const reply = appended.ok ? await promise : undefined
    for (const cleanUp of cleanUps) cleanUp()
    subscriptions.replies.forget(id)
    if (!appended.ok) return appended
    if (typeof reply === 'string') return err({ kind: 'failed', detail: reply })
    if (reply !== undefined) return ok({ message: contentOf(reply) })
    if (broker.isClosed) return refuse('outcome-unknown', 'The queue has moved to another node.')
    return err({ kind: 'timeout', detail: `No consumer of '${name}' replied in ${timeoutMs} ms.` })
  },
)

export const reply = operation(
  { replyTo: z.string(), message: z.optional(SentMessage), error: z.optional(z.string()) },
  async ({ broker, name }, { replyTo, message, error }) => {
    const location = broker.locate('queue', name)
    if (!location.ok) return location
    const content = message === undefined ? error : recordOf(message, 0)
    if (content === undefined) {
      return refuse('invalid', 'A reply must have either a message or an error.')
    }
    location.value.namespace.subscriptions.replies.reply(replyTo, content)
    return ok({})
  },
)

async function ensureLogs({
  broker,
  kind,
  name,
}: OperationTarget): Promise<BrokerResult<readonly Partition[]>> {
  if (kind === 'stream') {
    const topic = await broker.ensureTopic(name)
    return topic.ok ? ok(topic.value.partitions) : topic
  }
  const location = broker.locate(kind, name)
  if (!location.ok) return location
  const { subscriptions } = location.value.namespace
  const log = await subscriptions.ensureLogForSend(location.value.name, broker.blueprint)
  return log.ok ? ok([log.value]) : log
}

/** The records for one partition, with their indexes in the request. */
type PartitionBatch = {
  readonly partition: number
  readonly records: NewRecord[]
  readonly indexes: number[]
}

function splitByPartition(
  messages: readonly SentMessage[],
  partitionCount: number,
  nowMs: number,
): BrokerResult<PartitionBatch[]> {
  const batches = new Map<number, PartitionBatch>()
  roundRobin++
  for (const [index, message] of messages.entries()) {
    const record = recordOf(message, nowMs)
    const defaultPartition =
      record.key === null ? roundRobin % partitionCount : partitionOfKey(record.key, partitionCount)
    const { partition = defaultPartition } = message
    if (partition >= partitionCount) {
      return refuse(
        'invalid',
        `There is no partition ${partition}: the highest partition is ${partitionCount - 1}.`,
      )
    }
    const batch = batches.get(partition) ?? { partition, records: [], indexes: [] }
    batches.set(partition, batch)
    batch.records.push(record)
    batch.indexes.push(index)
  }
  return ok([...batches.values()])
}
