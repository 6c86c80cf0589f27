/** The requests that create, change and delete topics. */
import type { Broker, ConfigEntry, Outcome, Topic } from '../broker.ts'
import { Absence } from './absence.ts'
import { answerInTurn } from './answers.ts'
import { ERROR, failureOf, SUCCESS } from './errors.ts'
import type { Request, Response } from './messages.ts'

const DEFAULT = -1
const RESOURCE = { topic: 2, broker: 4 }
const CONFIG_SOURCE = { topic: 1, default: 5 }
const OPERATION = { set: 0, delete: 1, append: 2, subtract: 3 }

/** Any replication factor is accepted, and so is any assignment: the cluster decides both. */
export async function createTopics(
  broker: Broker,
  { topics, validateOnly }: Request<'CreateTopics'>,
): Promise<Response<'CreateTopics'>> {
  const answers = await answerInTurn(topics, async (wanted) => {
    const { name, numPartitions, replicationFactor, assignments, configs } = wanted
    if (replicationFactor < 1 && replicationFactor !== DEFAULT) {
      const errorMessage = 'the replication factor is at least 1, or -1 for the default'
      return { name, errorCode: ERROR.invalidReplicationFactor, errorMessage }
    }
    const created = await broker.createTopic(name, {
      partitions: numPartitions === DEFAULT ? assignments.length || undefined : numPartitions,
      config: Object.fromEntries(configs.map((entry) => [entry.name, entry.value])),
      validateOnly,
    })
    const topic = created.ok ? created.value : undefined
    if (topic === undefined) return { name, ...statusOf(created) }
    return {
      name,
      ...SUCCESS,
      topicId: topic.id,
      numPartitions: topic.partitions.length,
      replicationFactor: 1,
      configs: topic.config().map(describeEntry),
    }
  })
  return { topics: answers }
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

/** The broker has no entries: its settings are in the blueprint. */
export async function describeConfigs(
  broker: Broker,
  { resources, includeSynonyms }: Request<'DescribeConfigs'>,
): Promise<Response<'DescribeConfigs'>> {
  const absence = new Absence(broker)
  const results = await answerInTurn(resources, async ({ configurationKeys, ...resource }) => {
    if (resource.resourceType === RESOURCE.broker) return { ...resource, ...SUCCESS }
    if (resource.resourceType !== RESOURCE.topic) return { ...resource, ...ONLY_TOPICS }
    const topic = broker.topic(resource.resourceName)
    if (topic === undefined) {
      const refusal = await absence.ofTopic(resource.resourceName)
      return { ...resource, ...failureOf(refusal, ERROR.requestTimedOut) }
    }
    const configs = topic
      .config()
      .filter(({ name }) => !configurationKeys?.length || configurationKeys.includes(name))
      .map(describeEntry)
      .map((entry) => ({
        ...entry,
        synonyms: includeSynonyms ? [{ ...entry, source: entry.configSource }] : [],
      }))
    return { ...resource, ...SUCCESS, configs }
  })
  return { results }
}

export async function incrementalAlterConfigs(
  broker: Broker,
  { resources, validateOnly }: Request<'IncrementalAlterConfigs'>,
): Promise<Response<'IncrementalAlterConfigs'>> {
  const responses = await answerInTurn(resources, async ({ configs, ...resource }) => {
    if (resource.resourceType !== RESOURCE.topic) return { ...resource, ...ONLY_TOPICS }
    if (configs.some((change) => !Object.values(OPERATION).includes(change.configOperation))) {
      return { ...resource, errorCode: ERROR.invalidRequest, errorMessage: 'unknown operation' }
    }
    const topic = broker.topic(resource.resourceName)
    const changes = Object.fromEntries(configs.map((each) => [each.name, valueAfter(each, topic)]))
    const altered = await broker.alterConfig(resource.resourceName, changes, validateOnly)
    return { ...resource, ...statusOf(altered) }
  })
  return { responses }
}

const ONLY_TOPICS = {
  errorCode: ERROR.invalidRequest,
  errorMessage:
    'only topics have a configuration; the rest is [services.messaging] of the blueprint',
}

type Change = Request<'IncrementalAlterConfigs'>['resources'][number]['configs'][number]

/** Null for the default. */
function valueAfter({ name, configOperation, value }: Change, topic?: Topic): string | null {
  if (configOperation === OPERATION.set) return value
  if (configOperation === OPERATION.delete) return null
  const listOf = (text?: string | null) => text?.split(',').map((item) => item.trim()) ?? []
  const before = listOf(topic?.config().find((entry) => entry.name === name)?.value)
  const named = listOf(value)
  const after =
    configOperation === OPERATION.append
      ? [...new Set([...before, ...named])]
      : before.filter((item) => !named.includes(item))
  return after.join(',')
}

function describeEntry({ name, value, isDefault }: ConfigEntry) {
  return { name, value, configSource: isDefault ? CONFIG_SOURCE.default : CONFIG_SOURCE.topic }
}

function statusOf(outcome: Outcome<unknown>) {
  return outcome.ok ? SUCCESS : failureOf(outcome.error, ERROR.requestTimedOut)
}
