/** The requests that create, grow and delete topics. */
import type { Broker } from '../broker.ts'
import { changeConfig, describeConfig } from '../topic-config.ts'
import { answerInTurn } from './answers.ts'
import { describeEntry } from './configs.ts'
import { ERROR, type Failure, SUCCESS, statusOf } from './errors.ts'
import type { Request, Response } from './messages.ts'

const DEFAULT = -1

/** Any replication factor is accepted, and so are any brokers: the cluster decides both. */
export async function createTopics(
  broker: Broker,
  { topics, validateOnly }: Request<'CreateTopics'>,
): Promise<Response<'CreateTopics'>> {
  const byName = [...Map.groupBy(topics, ({ name }) => name)]
  const answers = await answerInTurn(byName, async ([name, [wanted, ...others]]) => {
    const answer =
      wanted === undefined || others.length > 0
        ? { errorCode: ERROR.invalidRequest, errorMessage: 'the request lists the topic twice' }
        : (refuseMalformed(wanted) ?? (await createTopic(broker, wanted, validateOnly)))
    const { errorCode, errorMessage: reason } = answer
    if (errorCode !== ERROR.none && errorCode !== ERROR.topicAlreadyExists && !validateOnly) {
      const next = 'it will be created with the defaults on first use'
      broker.warn({ topic: name, reason }, `could not create a topic as requested; ${next}`)
    }
    return { name, ...answer }
  })
  return { topics: answers }
}

async function createTopic(broker: Broker, wanted: WantedTopic, validateOnly: boolean) {
  const { name, numPartitions, assignments, configs } = wanted
  const partitions =
    numPartitions === DEFAULT ? assignments.length || broker.settings.partitions : numPartitions
  const config = Object.fromEntries(configs.map((entry) => [entry.name, entry.value]))
  const created = await broker.createTopic(name, { partitions, config, validateOnly })
  const stored = created.ok ? changeConfig({}, config) : created
  if (!stored.ok) return statusOf(stored)
  const topicId = validateOnly ? undefined : broker.topic(name)?.id
  return {
    ...SUCCESS,
    ...(topicId && { topicId }),
    numPartitions: partitions,
    replicationFactor: 1,
    configs: describeConfig(stored.value, broker.settings).map(describeEntry),
  }
}

export async function deleteTopics(
  broker: Broker,
  { topicNames }: Request<'DeleteTopics'>,
): Promise<Response<'DeleteTopics'>> {
  const responses = await answerInTurn(topicNames, async (name) => ({
    name,
    ...statusOf(await broker.deleteTopic(name)),
  }))
  return { responses }
}

export async function createPartitions(
  broker: Broker,
  { topics, validateOnly }: Request<'CreatePartitions'>,
): Promise<Response<'CreatePartitions'>> {
  const results = await answerInTurn(topics, async ({ name, count }) => ({
    name,
    ...statusOf(await broker.addPartitions(name, count, validateOnly)),
  }))
  return { results }
}

type WantedTopic = Request<'CreateTopics'>['topics'][number]

/** What Kafka refuses before it looks at the settings. */
function refuseMalformed(wanted: WantedTopic): Failure | undefined {
  const { numPartitions, replicationFactor, assignments, configs } = wanted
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
  if (indexes.every((index, at) => index === at)) return undefined
  const errorMessage = 'the assignments must list each partition once, starting at 0'
  return { errorCode: ERROR.invalidReplicaAssignment, errorMessage }
}
