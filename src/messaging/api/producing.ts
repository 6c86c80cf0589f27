/** Sending, and request and reply. */
import * as z from 'zod/mini'
import { err, ok } from '../../base/result.ts'
import type { Outcome, Partition } from '../broker.ts'
import type { Reply } from '../consumers/replies.ts'
import { encodeBatch, type NewRecord, partitionOfKey } from '../records/index.ts'
import { refuse } from '../refusal.ts'
import { contentOf, recordOf, SentMessage } from './message.ts'
import { between, MESSAGES_MAX, type OperationTarget, operation } from './operation.ts'

/** A reply that takes longer is better sent as a message of its own. */
export const REQUEST_MS_MAX = 300_000

/** Messages without a key go to the partitions in turn, a request at a time. */
let turn = 0

export const send = operation(
  {
    messages: z.array(SentMessage).check(z.minLength(1), z.maxLength(MESSAGES_MAX)),
    confirm: z._default(z.boolean(), true),
  },
  async (target, { messages, confirm }) => {
    const logs = await logsOf(target)
    if (!logs.ok) return logs
    const shares = divide(messages, logs.value.length, target.broker.stores.clock.nowMs())
    if (!shares.ok) return shares
    const positions: { partition: number; offset: number }[] = []
    const appends = shares.value.map(async ({ partition, records, indexes }) => {
      const appended = await logs.value[partition]?.append(encodeBatch(records))
      if (!confirm && appended?.ok === false) {
        const fields = { [target.kind]: target.name, kind: appended.error.kind }
        target.broker.warn(fields, 'messages that were sent with confirm: false were rejected')
      }
      for (const [at, index] of indexes.entries()) {
        if (appended?.ok) positions[index] = { partition, offset: appended.value + at }
      }
      return appended
    })
    if (!confirm) return ok({ positions: [] })
    const refusals = (await Promise.all(appends)).flatMap((it) => (it?.ok === false ? it : []))
    // Clients repeat the whole request after a refusal which says that nothing has happened.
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
  { message: SentMessage, timeoutMs: between(1, REQUEST_MS_MAX, 10_000) },
  async (target, { message, timeoutMs }) => {
    const { broker, caller, name } = target
    const place = broker.place('queue', name)
    if (!place.ok) return place
    const { subscriptions } = place.value.namespace
    const log = await subscriptions.logOf(place.value.name, broker.blueprint)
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
    const place = broker.place('queue', name)
    if (!place.ok) return place
    const answer = message === undefined ? error : recordOf(message, 0)
    if (answer === undefined)
      return refuse('invalid', 'A reply must have either a message or an error.')
    place.value.namespace.subscriptions.replies.reply(replyTo, answer)
    return ok({})
  },
)

async function logsOf({
  broker,
  kind,
  name,
}: OperationTarget): Promise<Outcome<readonly Partition[]>> {
  if (kind === 'stream') {
    const topic = await broker.ensureTopic(name)
    return topic.ok ? ok(topic.value.partitions) : topic
  }
  const place = broker.place(kind, name)
  if (!place.ok) return place
  const log = await place.value.namespace.subscriptions.logOf(place.value.name, broker.blueprint)
  return log.ok ? ok([log.value]) : log
}

/** The records for one partition, and their places in the request. */
type Share = {
  readonly partition: number
  readonly records: NewRecord[]
  readonly indexes: number[]
}

function divide(messages: readonly SentMessage[], count: number, nowMs: number): Outcome<Share[]> {
  const shares = new Map<number, Share>()
  turn++
  for (const [index, message] of messages.entries()) {
    const record = recordOf(message, nowMs)
    const byKey = record.key === null ? turn % count : partitionOfKey(record.key, count)
    const { partition = byKey } = message
    if (partition >= count) {
      return refuse(
        'invalid',
        `There is no partition ${partition}: the highest partition is ${count - 1}.`,
      )
    }
    const share = shares.get(partition) ?? { partition, records: [], indexes: [] }
    shares.set(partition, share)
    share.records.push(record)
    share.indexes.push(index)
  }
  return ok([...shares.values()])
}
