/** Receive and acknowledge operations, shared by queues, subscriptions and consumer groups. */
import * as z from 'zod/mini'
import { ok } from '../../base/result.ts'
import type { BrokerResult } from '../broker.ts'
import { type Consumable, DEFAULT_POLICY } from '../consumers/delivery.ts'
import { decodeFailure, withoutFailure } from '../consumers/failure-header.ts'
import { replyToOf } from '../consumers/replies.ts'
import type { SubscriptionId } from '../consumers/subscriptions.ts'
import { refuse } from '../refusal.ts'
import { messageOf } from './message.ts'
import {
  intBetween,
  MESSAGES_MAX,
  notFound,
  type OperationTarget,
  operation,
  Position,
  WAIT_MS_MAX,
} from './operation.ts'

/** Limit on the ack timeout and backoff. Consumers that need longer call `extend`. */
const DELAY_MS_MAX = 12 * 3_600_000

/** Length limit for a nack's error text, which is stored with the dead letter. */
const ERROR_LENGTH_MAX = 2_000

const Receipts = z.array(z.string()).check(z.maxLength(MESSAGES_MAX))
const AckTimeout = intBetween(100, DELAY_MS_MAX, DEFAULT_POLICY.ackTimeoutMs)

export const receive = operation(
  {
    max: intBetween(1, MESSAGES_MAX, 16),
    waitMs: intBetween(0, WAIT_MS_MAX, 0),
    ackTimeoutMs: AckTimeout,
    maxAttempts: intBetween(1, 1_000_000, DEFAULT_POLICY.maxAttempts),
    backoffMs: intBetween(0, DELAY_MS_MAX, DEFAULT_POLICY.backoffMs),
    delivery: z.optional(z.enum(['at-least-once', 'at-most-once'])),
    temporary: z.optional(z.boolean()),
    from: z._default(Position, 'earliest'),
  },
  async (target, { max, waitMs, delivery, temporary, from, ...policy }) => {
    const { broker, caller, kind } = target
    const isAtMostOnce = delivery === 'at-most-once'
    if (isAtMostOnce && kind === 'stream') {
      return refuse('invalid', 'A consumer group supports only at-least-once delivery.')
    }
    const warnIgnored = (option: string) =>
      broker.warn({ [kind]: target.name }, `${option} has no effect on a consumer of a ${kind}`)
    if (kind !== 'stream' && from !== 'earliest') warnIgnored('from')
    if (kind !== 'topic' && temporary) warnIgnored('temporary')
    if (kind === 'stream' && policy.maxAttempts !== DEFAULT_POLICY.maxAttempts) {
      warnIgnored('maxAttempts')
    }
    const source =
      kind === 'stream' ? await joinGroup(target, from) : await subscribe(target, temporary)
    if (!source.ok) return source
    const { blueprint } = broker
    const received = await source.value.receive({
      max,
      waitMs,
      policy,
      isAtMostOnce,
      blueprint,
      caller,
    })
    if (!received.ok) return received
    const messages = received.value.map(({ record, partition, receipt, attempt }) => {
      const replyTo = kind === 'queue' ? replyToOf(record) : undefined
      return { ...messageOf(record, partition), receipt, attempt, replyTo }
    })
    return ok({ messages })
  },
)

export const ack = operation({ receipts: Receipts }, (target, { receipts }) =>
  withSource(target, (source) => source.ack(receipts)),
)

export const nack = operation(
  { receipts: Receipts, error: z._default(z.string(), 'A consumer rejected the message.') },
  (target, { receipts, error }) =>
    withSource(target, (source) => source.nack(receipts, error.slice(0, ERROR_LENGTH_MAX))),
)

export const extend = operation(
  { receipts: Receipts, ackTimeoutMs: AckTimeout },
  (target, { receipts, ackTimeoutMs }) =>
    withSource(target, async (source) => ok(source.extend(receipts, ackTimeoutMs))),
)

export const createSubscription = operation(
  { temporary: z.optional(z.boolean()) },
  async (target, { temporary }) => withEmptyBody(await subscribe(target, temporary)),
)

export const deleteSubscription = operation({}, async (target) => {
  const found = locateSubscription(target)
  if (!found.ok) return found
  const { subscriptions, id } = found.value
  const selected = subscriptions.find(id)
  return withEmptyBody(
    await subscriptions.deleteAll(({ subscription }) => subscription === selected),
  )
})

/**
 * Lists dead letters. On a topic without a subscription name, this operation and `redrive` cover
 * all of the calling blueprint's subscriptions to that topic.
 */
export const deadLetters = operation(
  { max: intBetween(1, MESSAGES_MAX, 100) },
  async (target, { max }) => {
    const all = await selectSubscriptions(target)
    if (!all.ok) return all
    const messages: object[] = []
    for (const { name, subscription } of all.value) {
      if (messages.length >= max) break
      const read = await subscription.deadLetters(max - messages.length)
      if (!read.ok) return read
      for (const record of read.value) {
        messages.push({
          ...messageOf(withoutFailure(record), 0),
          ...decodeFailure(record),
          subscription: name,
        })
      }
    }
    return ok({ messages })
  },
)

export const redrive = operation({}, async (target) => {
  const all = await selectSubscriptions(target)
  if (!all.ok) return all
  let count = 0
  for (const { subscription } of all.value) {
    const redriven = await subscription.redrive()
    if (!redriven.ok) return redriven
    count += redriven.value
  }
  return ok({ count })
})

export function withEmptyBody(outcome: BrokerResult<unknown>): BrokerResult<object> {
  return outcome.ok ? ok({}) : outcome
}

async function joinGroup(
  { broker, name, consumer }: OperationTarget,
  from: z.output<typeof Position>,
): Promise<BrokerResult<Consumable>> {
  const topic = await broker.ensureTopic(name)
  if (!topic.ok) return topic
  const group = broker.streamGroup(topic.value, consumer)
  const initialized = await group.initialize(from)
  return initialized.ok ? ok(group) : initialized
}

async function subscribe(
  target: OperationTarget,
  isTemporary = false,
): Promise<BrokerResult<Consumable>> {
  const found = locateSubscription(target)
  if (!found.ok) return found
  const id = { ...found.value.id, isTemporary: isTemporary && target.kind === 'topic' }
  return found.value.subscriptions.ensure(id, target.broker.blueprint)
}

function locateSubscription({ broker, kind, name, consumer }: OperationTarget) {
  const location = broker.locate(kind, name)
  if (!location.ok) return location
  const { namespace, name: source } = location.value
  const isForeign = namespace !== broker.namespace && kind === 'topic'
  const id: SubscriptionId = {
    source,
    name: isForeign ? `${broker.blueprint}/${consumer}` : consumer,
  }
  return ok({ subscriptions: namespace.subscriptions, id })
}

async function selectSubscriptions(target: OperationTarget) {
  const found = locateSubscription(target)
  if (!found.ok) return found
  const { subscriptions, id } = found.value
  // Without a consumer, `id.name` is the prefix of the calling blueprint's subscriptions:
  // `<blueprint>/`, or empty for the topic's owner.
  const isSelected = (name: string) => (target.consumer ? name : blueprintPrefix(name)) === id.name
  const selected = subscriptions
    .all()
    .filter(({ source, name }) => source === id.source && isSelected(name))
  if (selected.length > 0) return ok(selected)
  const confirmed = await target.broker.confirm()
  return confirmed.ok ? ok(selected) : confirmed
}

/** Returns the `<blueprint>/` prefix of a subscription name, or '' if it has no prefix. */
function blueprintPrefix(subscriptionName: string): string {
  return subscriptionName.slice(0, subscriptionName.indexOf('/') + 1)
}

/** Calls `use` with the target's consumer group or subscription. Creates nothing in storage. */
async function withSource(
  target: OperationTarget,
  use: (source: Consumable) => Promise<BrokerResult<void>>,
) {
  const { broker, kind, name, consumer } = target
  const topic = kind === 'stream' ? broker.topic(name) : undefined
  const found = locateSubscription(target)
  const subscription = found.ok ? found.value.subscriptions.find(found.value.id) : undefined
  const source = topic === undefined ? subscription : broker.streamGroup(topic, consumer)
  return source === undefined ? notFound(target) : withEmptyBody(await use(source))
}
