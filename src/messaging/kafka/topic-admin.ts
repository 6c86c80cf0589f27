/** Handlers for CreateTopics, DeleteTopics and CreatePartitions. */
import type { Broker } from '../broker.ts'
import { changeConfig, describeConfig } from '../topic-config.ts'
import { mapSequentially } from './answers.ts'
import { describeEntry } from './configs.ts'
import { ERROR, type Failure, SUCCESS, statusOf } from './errors.ts'
import type { Request, Response } from './messages.ts'

/** Kafka's placeholder for the default partition count or replication factor. */
const DEFAULT = -1

const DUPLICATE_TOPIC = {
  errorCode: ERROR.invalidRequest,
  errorMessage: 'the request lists the topic twice',
}

/**
 * Creates topics. Replication factors and the brokers in assignments have no effect, as the cluster
 * places the replicas. Assignments only determine the partition count.
 */
export async function createTopics(
  broker: Broker,
  { topics, validateOnly }: Request<'CreateTopics'>,
): Promise<Response<'CreateTopics'>> {
  const byName = [...Map.groupBy(topics, ({ name }) => name)]
  const warnIfFailed = (name: string, { errorCode, errorMessage }: Failure | typeof SUCCESS) => {
    if (validateOnly || errorCode === ERROR.none || errorCode === ERROR.topicAlreadyExists) return
    const next = 'it will be created with the defaults on first use'
    const fields = { topic: name, reason: errorMessage }
    broker.warn(fields, `could not create a topic as requested; ${next}`)
  }
  const topicResults = await mapSequentially(byName, async ([name, entries]) => {
    const [requested] = entries
    if (requested === undefined || entries.length > 1) {
      warnIfFailed(name, DUPLICATE_TOPIC)
      return { name, ...DUPLICATE_TOPIC }
    }
    const result = validateTopic(requested) ?? (await createTopic(broker, requested, validateOnly))
    warnIfFailed(name, result)
    return { name, ...result }
  })
  return { topics: topicResults }
}

async function createTopic(broker: Broker, requested: RequestedTopic, validateOnly: boolean) {
  const { name, numPartitions, assignments, configs } = requested
  const defaultCount = assignments.length > 0 ? assignments.length : broker.settings.partitions
  const partitions = numPartitions === DEFAULT ? defaultCount : numPartitions
  const config = Object.fromEntries(configs.map((entry) => [entry.name, entry.value]))
  const created = await broker.createTopic(name, { partitions, config, validateOnly })
  if (!created.ok) return statusOf(created)
  const storedConfig = changeConfig({}, config)
  if (!storedConfig.ok) return statusOf(storedConfig)
  const topicId = validateOnly ? undefined : broker.topic(name)?.id
  return {
    ...SUCCESS,
    ...(topicId && { topicId }),
    numPartitions: partitions,
    replicationFactor: 1,
    configs: describeConfig(storedConfig.value, broker.settings).map(describeEntry),
  }
}

export async function deleteTopics(
  broker: Broker,
  { topicNames }: Request<'DeleteTopics'>,
): Promise<Response<'DeleteTopics'>> {
  const responses = await mapSequentially(topicNames, async (name) => ({
    name,
    ...statusOf(await broker.deleteTopic(name)),
  }))
  return { responses }
}

export async function createPartitions(
  broker: Broker,
  { topics, validateOnly }: Request<'CreatePartitions'>,
): Promise<Response<'CreatePartitions'>> {
  const results = await mapSequentially(topics, async ({ name, count }) => ({
    name,
    ...statusOf(await broker.addPartitions(name, count, validateOnly)),
  }))
  return { results }
}

type RequestedTopic = Request<'CreateTopics'>['topics'][number]

/** Performs the checks that Kafka makes before it validates the topic's settings. */
function validateTopic(requested: RequestedTopic): Failure | undefined {
  const { numPartitions, replicationFactor, assignments, configs } = requested
  const unset = configs.find(({ value }) => value === null)
  if (unset !== undefined) {
    return { errorCode: ERROR.invalidConfig, errorMessage: `${unset.name} has no value` }
  }
  if (assignments.length > 0 && (numPartitions !== DEFAULT || replicationFactor !== DEFAULT)) {
    const errorMessage =
      'if replica assignments are given, the partition count and replication factor must be -1'
    return { errorCode: ERROR.invalidRequest, errorMessage }
  }
  if (replicationFactor < 1 && replicationFactor !== DEFAULT) {
    const errorMessage = 'the replication factor must be at least 1, or -1 for the default'
    return { errorCode: ERROR.invalidReplicationFactor, errorMessage }
  }
  const indexes = assignments.map(({ partitionIndex }) => partitionIndex).sort((a, b) => a - b)
  if (indexes.every((index, expected) => index === expected)) return undefined
  const errorMessage = 'the assignments must list each partition once, starting at 0'
  return { errorCode: ERROR.invalidReplicaAssignment, errorMessage }
}
