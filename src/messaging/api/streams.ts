/** Stream-only operations: partitions, settings, and reading from any position. */
import * as z from 'zod/mini'
import { ok } from '../../base/result.ts'
import type { Topic } from '../broker.ts'
import { longPoll } from '../consumers/long-poll.ts'
import { RecordReader } from '../consumers/record-reader.ts'
import { resolveOffset } from '../consumers/stream-group.ts'
import { refuse } from '../refusal.ts'
import { changeConfig, type TopicConfig, warningsAbout } from '../topic-config.ts'
import { withEmptyBody } from './consuming.ts'
import { messageOf } from './message.ts'
import {
  intBetween,
  MESSAGES_MAX,
  notFound,
  operation,
  Position,
  WAIT_MS_MAX,
} from './operation.ts'

const Index = z.int().check(z.gte(0))

const SettingValue = z.pipe(
  z.union([z.string(), z.number(), z.boolean()], { error: 'must be text or a number' }),
  z.transform(String),
)

/**
 * Creates a stream. An existing stream is left unchanged, with a warning if its settings differ.
 */
export const create = operation(
  { partitions: z.optional(z.int()), config: z.optional(z.record(z.string(), SettingValue)) },
  async (target, { partitions, config = {} }) => {
    const { broker, name } = target
    const created = await broker.createTopic(name, { partitions, config })
    if (!created.ok && created.error.kind !== 'topic-exists') return created
    const topic = broker.topic(name)
    if (topic === undefined) return notFound(target)
    const warnings = warningsAbout(config)
    const differences = created.ok ? '' : differencesOf(topic, partitions, config).join(', ')
    if (differences !== '') {
      broker.warn(
        { stream: name, keeps: differences },
        'the stream already exists with different settings, which were not changed',
      )
      warnings.push(`'${name}' already exists, and keeps ${differences}.`)
    }
    return ok({ ...descriptionOf(topic), warnings: warnings.length > 0 ? warnings : undefined })
  },
)

export const describe = operation({}, async (target) => {
  const topic = target.broker.topic(target.name)
  return topic === undefined ? notFound(target) : ok(descriptionOf(topic))
})

export const read = operation(
  {
    partition: z._default(Index, 0),
    from: z._default(Position, 'earliest'),
    max: intBetween(1, MESSAGES_MAX, 100),
    waitMs: intBetween(0, WAIT_MS_MAX, 0),
  },
  async ({ broker, name, caller }, { partition, from, max, waitMs }) => {
    const topic = await broker.ensureTopic(name)
    if (!topic.ok) return topic
    const log = topic.value.partitions[partition]
    if (log === undefined) return noPartition(topic.value, partition)
    const offset = await resolveOffset(log, from)
    if (!offset.ok) return offset
    const records = await longPoll(broker.stores.timers, {
      caller,
      waitMs,
      watch: (wake) => [log.onAppend(wake)],
      attempt: () => new RecordReader(log).read(offset.value, max),
    })
    if (!records.ok) return records
    const lastRecord = records.value.at(-1)
    return ok({
      messages: records.value.map((record) => messageOf(record, partition)),
      nextOffset: lastRecord === undefined ? offset.value : lastRecord.offset + 1,
      endOffset: log.endOffset,
    })
  },
)

export const seek = operation(
  { to: Position, partition: z.optional(Index) },
  async ({ broker, name, consumer }, { to, partition }) => {
    const topic = await broker.ensureTopic(name)
    if (!topic.ok) return topic
    const allPartitions = [...topic.value.partitions.keys()]
    if (partition !== undefined && partition >= allPartitions.length) {
      return noPartition(topic.value, partition)
    }
    const group = broker.streamGroup(topic.value, consumer)
    return withEmptyBody(
      await group.seek(to, partition === undefined ? allPartitions : [partition]),
    )
  },
)

/** Deletes the group's offsets in this stream. */
export const deleteGroup = operation({}, async (target) => {
  const { broker, name, consumer } = target
  const topic = broker.topic(name)
  if (topic === undefined) return notFound(target)
  return withEmptyBody(await broker.streamGroup(topic, consumer).delete())
})

/** Returns the stream's settings that differ from the requested settings, as `name=value`. */
function differencesOf(topic: Topic, partitions: number | undefined, requested: TopicConfig) {
  const checked = changeConfig({}, requested)
  const config = checked.ok ? checked.value : requested
  const current = new Map(topic.config().map(({ name, value }) => [name, value]))
  const differences = Object.keys(config)
    .filter((name) => current.get(name) !== config[name])
    .map((name) => `${name}=${current.get(name) ?? 'its default'}`)
  const partitionCount = topic.partitions.length
  if (partitions === undefined || partitions === partitionCount) return differences
  return [`partitions=${partitionCount}`, ...differences]
}

function descriptionOf({ partitions }: Topic) {
  return {
    partitions: partitions.map(({ startOffset, endOffset }) => ({ startOffset, endOffset })),
  }
}

function noPartition({ name, partitions }: Topic, index: number) {
  const last = partitions.length - 1
  return refuse('invalid', `'${name}' has no partition ${index}: the highest partition is ${last}.`)
}
