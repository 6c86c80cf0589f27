/** The requests by which a client finds its way. They all lead to the node that it has reached. */
import type { Broker, Topic } from '../broker.ts'
import { answerInTurn } from './answers.ts'
import type { Endpoint } from './endpoint.ts'
import { ERROR, failureOf, SUCCESS } from './errors.ts'
import type { Request, Response } from './messages.ts'
import { OPERATIONS } from './operations.ts'
import { OwnershipCheck } from './ownership-check.ts'
import { NO_SHARE_GROUPS, NO_TRANSACTIONS, refuseFeature } from './unsupported.ts'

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
    if (!request.includeTopicAuthorizedOperations) return OPERATIONS.notAsked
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
    const known = broker.topic(name)
    if (known !== undefined) return describe(known)
    const created = allowAutoTopicCreation ? await broker.ensureTopic(name) : undefined
    if (created?.ok) return describe(created.value)
    if (created !== undefined) {
      broker.warn({ topic: name, reason: created.error.detail }, 'could not auto-create a topic')
    }
    const refusal = created?.error ?? (await ownershipCheck.ofTopic(name))
    return { name, errorCode: failureOf(refusal, ERROR.leaderNotAvailable).errorCode }
  }
  const byId = async (topicId: string): Promise<TopicMetadata> => {
    const known = broker.topicById(topicId)
    if (known !== undefined) return describe(known)
    const isAbsent = (await ownershipCheck.ofTopic(topicId)).kind === 'unknown-topic'
    const errorCode = isAbsent ? ERROR.unknownTopicId : ERROR.leaderNotAvailable
    return { name: null, topicId, errorCode }
  }
  const wantsAll = topics === null || (version === 0 && topics.length === 0)
  // A topic that is named many times is described once.
  const wanted = new Map(topics?.map((topic) => [topic.name || topic.topicId, topic]))
  return {
    brokers: [endpoint],
    clusterId: clusterIdOf(broker),
    controllerId: endpoint.nodeId,
    clusterAuthorizedOperations: clusterOperations(request),
    topics: wantsAll
      ? broker.topics().map(describe)
      : await answerInTurn([...wanted.values()], ({ name, topicId }) =>
          name || /^0+$/.test(topicId) ? byName(name ?? '') : byId(topicId),
        ),
  }
}

const ENDPOINT_TYPE = { broker: 1, controller: 2 }

export function describeCluster(
  broker: Broker,
  { nodeId, host, port }: Endpoint,
  request: Request<'DescribeCluster'>,
): Response<'DescribeCluster'> {
  if (request.endpointType !== ENDPOINT_TYPE.broker) {
    const isKnown = request.endpointType === ENDPOINT_TYPE.controller
    const errorCode = isKnown ? ERROR.mismatchedEndpointType : ERROR.unsupportedEndpointType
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

/** librdkafka asks in no later version, and Java's clients do from 2.4 on. */
const LIBRDKAFKA_VERSION_MAX = 2

/** A transactional producer begins here, and this is the first answer that can carry a message. */
export function findCoordinator(
  broker: Broker,
  endpoint: Endpoint,
  { keyType, coordinatorKeys }: Request<'FindCoordinator'>,
  { version, clientId }: { readonly version: number; readonly clientId: string },
): Response<'FindCoordinator'> {
  const forAll = (answer: Omit<Response<'FindCoordinator'>, 'coordinators'>) => {
    return { ...answer, coordinators: coordinatorKeys.map((key) => ({ ...answer, key })) }
  }
  if (keyType === KEY_TYPE.group) return forAll({ ...SUCCESS, ...endpoint })
  const isTransaction = keyType === KEY_TYPE.transaction
  const refusal = refuseFeature(broker, clientId, isTransaction ? NO_TRANSACTIONS : NO_SHARE_GROUPS)
  // librdkafka repeats the request in silence after any other error; Java hides this one's message.
  const errorCode =
    isTransaction && version <= LIBRDKAFKA_VERSION_MAX
      ? ERROR.transactionalIdAuthorizationFailed
      : refusal.errorCode
  return forAll({ ...refusal, errorCode, nodeId: -1, host: '', port: -1 })
}

function clusterOperations(request: { readonly includeClusterAuthorizedOperations: boolean }) {
  return request.includeClusterAuthorizedOperations ? OPERATIONS.cluster : OPERATIONS.notAsked
}

function clusterIdOf(broker: Broker): string {
  return `aether-${broker.blueprint}`
}
