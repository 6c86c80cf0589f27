/**
 * Handlers for Kafka's discovery requests. Every response points to the node that the client
 * reached.
 */
import type { Broker, Refusal, Topic } from '../broker.ts'
import { mapSequentially } from './answers.ts'
import type { Endpoint } from './endpoint.ts'
import { ERROR, failureOf, SUCCESS } from './errors.ts'
import type { Request, Response } from './messages.ts'
import { OPERATIONS } from './operations.ts'
import { OwnershipCheck } from './ownership-check.ts'
import { NO_SHARE_GROUPS, NO_TRANSACTIONS, rejectFeature } from './unsupported.ts'

type TopicMetadata = NonNullable<Response<'Metadata'>['topics']>[number]

export async function metadata(
  broker: Broker,
  endpoint: Endpoint,
  request: Request<'Metadata'>,
  version: number,
): Promise<Response<'Metadata'>> {
  const { topics, allowAutoTopicCreation } = request
  const ownershipCheck = new OwnershipCheck(broker)
  const operationsOn = (name: string) => {
    if (!request.includeTopicAuthorizedOperations) return OPERATIONS.notRequested
    return broker.checkOwnership(name).ok ? OPERATIONS.ownTopic : OPERATIONS.sharedTopic
  }
  const describe = ({ name, id, partitions }: Topic): TopicMetadata => ({
    name,
    topicId: id,
    topicAuthorizedOperations: operationsOn(name),
    partitions: partitions.map((_, partitionIndex) => ({
      partitionIndex,
      leaderId: endpoint.nodeId,
      replicaNodes: [endpoint.nodeId],
      isrNodes: [endpoint.nodeId],
    })),
  })
  const byName = async (name: string): Promise<TopicMetadata> => {
    const existing = broker.topic(name)
    if (existing !== undefined) return describe(existing)
    if (!allowAutoTopicCreation)
      return failedTopic(name, await ownershipCheck.missingTopicError(name))
    const created = await broker.ensureTopic(name)
    if (created.ok) return describe(created.value)
    broker.warn({ topic: name, reason: created.error.detail }, 'could not auto-create a topic')
    return failedTopic(name, created.error)
  }
  const byId = async (topicId: string): Promise<TopicMetadata> => {
    const existing = broker.topicById(topicId)
    if (existing !== undefined) return describe(existing)
    const refusal = await ownershipCheck.missingTopicError(topicId)
    const isAbsent = refusal.kind === 'unknown-topic'
    const errorCode = isAbsent ? ERROR.unknownTopicId : ERROR.leaderNotAvailable
    return { name: null, topicId, errorCode }
  }
  const wantsAll = topics === null || (version === 0 && topics.length === 0)
  // A topic that is listed several times is described once.
  const requested = new Map(topics?.map((topic) => [topic.name || topic.topicId, topic]))
  const lookUp = ({ name, topicId }: { name: string | null; topicId: string }) => {
    if (name) return byName(name)
    const isNilId = /^0+$/.test(topicId)
    return isNilId ? byName('') : byId(topicId)
  }
  return {
    brokers: [endpoint],
    clusterId: clusterIdOf(broker),
    controllerId: endpoint.nodeId,
    clusterAuthorizedOperations: clusterOperations(request),
    topics: wantsAll
      ? broker.topics().map(describe)
      : await mapSequentially([...requested.values()], lookUp),
  }
}

function failedTopic(name: string, refusal: Refusal): TopicMetadata {
  return { name, errorCode: failureOf(refusal, ERROR.leaderNotAvailable).errorCode }
}

const ENDPOINT_TYPE = { broker: 1, controller: 2 }

export function describeCluster(
  broker: Broker,
  { nodeId, host, port }: Endpoint,
  request: Request<'DescribeCluster'>,
): Response<'DescribeCluster'> {
  if (request.endpointType !== ENDPOINT_TYPE.broker) {
    const isController = request.endpointType === ENDPOINT_TYPE.controller
    const errorCode = isController ? ERROR.mismatchedEndpointType : ERROR.unsupportedEndpointType
    return {
      errorCode,
      errorMessage: 'Aether does not support controller endpoints: use bootstrap.servers',
    }
  }
  return {
    clusterId: clusterIdOf(broker),
    controllerId: nodeId,
    brokers: [{ brokerId: nodeId, host, port }],
    clusterAuthorizedOperations: clusterOperations(request),
  }
}

const KEY_TYPE = { group: 0, transaction: 1 }

/**
 * Highest FindCoordinator version that librdkafka uses. Java clients use later versions since 2.4.
 */
const LIBRDKAFKA_VERSION_MAX = 2

/**
 * Handles FindCoordinator. Transactions are rejected here, since this is the first response to a
 * transactional producer that can carry an error message.
 */
export function findCoordinator(
  broker: Broker,
  endpoint: Endpoint,
  { keyType, coordinatorKeys }: Request<'FindCoordinator'>,
  { version, clientId }: { readonly version: number; readonly clientId: string },
): Response<'FindCoordinator'> {
  const forAllKeys = (response: Omit<Response<'FindCoordinator'>, 'coordinators'>) => {
    return { ...response, coordinators: coordinatorKeys.map((key) => ({ ...response, key })) }
  }
  if (keyType === KEY_TYPE.group) return forAllKeys({ ...SUCCESS, ...endpoint })
  const isTransaction = keyType === KEY_TYPE.transaction
  const refusal = rejectFeature(broker, clientId, isTransaction ? NO_TRANSACTIONS : NO_SHARE_GROUPS)
  // librdkafka reports only `transactionalIdAuthorizationFailed`, and silently retries after other
  // codes. Java clients hide that code's message, so they get the regular code.
  const errorCode =
    isTransaction && version <= LIBRDKAFKA_VERSION_MAX
      ? ERROR.transactionalIdAuthorizationFailed
      : refusal.errorCode
  return forAllKeys({ ...refusal, errorCode, nodeId: -1, host: '', port: -1 })
}

function clusterOperations(request: { readonly includeClusterAuthorizedOperations: boolean }) {
  return request.includeClusterAuthorizedOperations ? OPERATIONS.cluster : OPERATIONS.notRequested
}

function clusterIdOf(broker: Broker): string {
  return `aether-${broker.blueprint}`
}
