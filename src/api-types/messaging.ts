import * as z from 'zod/mini'
import { adminSpec } from '../slice/index.ts'

export const MESSAGING = 'messaging'

export const MessagingKind = z.enum(['queue', 'topic', 'stream'])

/** The consumers of a queue, a topic subscription, or a consumer group of a stream. */
export const ConsumerSummary = z.object({
  name: z.string(),
  /** The blueprint that the consumer belongs to. */
  blueprint: z.string(),
  /** Number of messages that the consumer has not acknowledged or committed. */
  lag: z.int(),
  inFlight: z.int(),
  deadLetters: z.int(),
})

export const DestinationSummary = z.object({
  blueprint: z.string(),
  kind: MessagingKind,
  name: z.string(),
  partitions: z.int(),
  /** Number of unacknowledged messages in a queue, or of retained offsets in a topic or stream. */
  depth: z.int(),
  sizeBytes: z.int(),
  /** The lag of the consumer that is furthest behind. */
  lag: z.int(),
  deadLetters: z.int(),
})

export const DestinationDetails = z.extend(DestinationSummary, {
  offsets: z.array(z.object({ startOffset: z.int(), endOffset: z.int(), sizeBytes: z.int() })),
  consumers: z.array(ConsumerSummary),
  config: z.record(z.string(), z.string()),
})

/**
 * A stored message. If `encoding` is set, the key, the value and the header values are in base64.
 */
export const StoredMessage = z.object({
  partition: z.int(),
  offset: z.int(),
  timestampMs: z.number(),
  key: z.optional(z.string()),
  value: z.nullable(z.string()),
  headers: z.record(z.string(), z.string()),
  encoding: z.optional(z.literal('base64')),
})

const Name = z
  .string()
  .check(z.describe('shop/orders, or just orders if only one blueprint uses that name'))

/**
 * Fields that identify a destination. `kind` is required to create one, or if the name is
 * ambiguous.
 */
const DestinationSelector = { name: Name, kind: z.optional(MessagingKind) }

const Subscription = z.optional(
  z
    .string()
    .check(
      z.describe('The subscription name. Applies only to topics. Defaults to all subscriptions'),
    ),
)

export const listDestinations = adminSpec({
  name: 'list',
  description: 'List the queues, topics and streams of all blueprints',
  right: 'administer',
  readOnly: true,
  input: z.object({}),
  output: z.object({
    destinations: z.array(DestinationSummary),
    /** The blueprints whose owning node did not respond. */
    unavailable: z.array(z.string()),
    /** Warnings about quotas that are nearly exhausted. */
    warnings: z.optional(z.array(z.string())),
    total: z.object({ sizeBytes: z.int(), lag: z.int(), deadLetters: z.int() }),
  }),
})

export const getDestination = adminSpec({
  name: 'stats',
  description: 'Show the partitions and consumers of a queue, topic or stream',
  right: 'administer',
  readOnly: true,
  input: z.strictObject(DestinationSelector),
  output: DestinationDetails,
})

export const tailMessages = adminSpec({
  name: 'tail',
  description: 'Show the last messages, without consuming them',
  right: 'administer',
  readOnly: true,
  input: z.strictObject({
    ...DestinationSelector,
    count: z.optional(z.int().check(z.gte(0), z.lte(1_000))),
    /**
     * The `next` value of the previous response. If set, the request waits briefly for messages
     * from those offsets on.
     */
    from: z.optional(z.array(z.int().check(z.gte(0)))),
  }),
  output: z.object({ messages: z.array(StoredMessage), next: z.array(z.int()) }),
})

export const listDeadLetters = adminSpec({
  name: 'dead-letters',
  description: 'Show the oldest dead letters of a queue or topic',
  right: 'administer',
  readOnly: true,
  input: z.strictObject({ ...DestinationSelector, subscription: Subscription }),
  output: z.object({
    messages: z.array(z.extend(StoredMessage, { subscription: z.string(), error: z.string() })),
  }),
})

export const sendMessages = adminSpec({
  name: 'send',
  description: 'Send a message',
  right: 'administer',
  audit: { action: 'send', subject: 'a message to {name}' },
  input: z.strictObject({ ...DestinationSelector, value: z.string(), key: z.optional(z.string()) }),
  output: z.object({ name: z.string(), partition: z.int(), offset: z.int() }),
})

export const redriveDeadLetters = adminSpec({
  name: 'redrive',
  description: 'Deliver the dead letters of a queue or topic again',
  right: 'administer',
  audit: { action: 'redrive', subject: 'dead letters of {name}' },
  input: z.strictObject({
    name: Name,
    kind: z.optional(z.enum(['queue', 'topic'])),
    subscription: Subscription,
  }),
  output: z.object({ name: z.string(), count: z.int() }),
})

export const deleteDestination = adminSpec({
  name: 'delete',
  description: 'Delete a queue, topic or stream with all its messages',
  right: 'administer',
  audit: { action: 'delete', subject: 'messages of {name}' },
  input: z.strictObject(DestinationSelector),
  output: z.object({ name: z.string() }),
})

export const purgeBlueprint = adminSpec({
  name: 'purge',
  description: 'Delete all queues, topics, streams and offsets of a blueprint',
  right: 'administer',
  audit: { action: 'purge', subject: 'messages of {blueprint}' },
  input: z.strictObject({ blueprint: z.string().check(z.regex(/^[\w.-]{1,200}$/)) }),
  output: z.object({}),
})
