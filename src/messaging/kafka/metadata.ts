/** The requests by which a client finds its way. They all lead to the node that it has reached. */
import type { Broker, Topic } from '../broker.ts'
import { Absence } from './absence.ts'
import { answerInTurn } from './answers.ts'
import type { Endpoint } from './endpoint.ts'
import { ERROR, failureOf, SUCCESS } from './errors.ts'
import type { Request, Response } from './messages.ts'
import { NO_SHARE_GROUPS, NO_TRANSACTIONS } from './unsupported.ts'

type TopicMetadata = NonNullable<Response<'Metadata'>['topics']>[number]

export async function metadata(
  broker: Broker,
  endpoint: Endpoint,
  { topics, allowAutoTopicCreation }: Request<'Metadata'>,
  version: number,
): Promise<Response<'Metadata'>> {
  const absence = new Absence(broker)
  const describe = ({ name, id, partitions }: Topic): TopicMetadata => ({
    name,
    topicId: id,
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
    const refusal = created?.error ?? (await absence.ofTopic(name))
    return { name, errorCode: failureOf(refusal, ERROR.leaderNotAvailable).errorCode }
  }
  const byId = async (topicId: string): Promise<TopicMetadata> => {
    const known = broker.topicById(topicId)
    if (known !== undefined) return describe(known)
    const isAbsent = (await absence.ofTopic(topicId)).kind === 'unknown-topic'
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
    topics: wantsAll
      ? broker.topics().map(describe)
      : await answerInTurn([...wanted.values()], ({ name, topicId }) =>
          name || /^0+$/.test(topicId) ? byName(name ?? '') : byId(topicId),
        ),
  }
}

export function describeCluster(
  broker: Broker,
  { nodeId, host, port }: Endpoint,
): Response<'DescribeCluster'> {
  return {
    clusterId: clusterIdOf(broker),
    controllerId: nodeId,
    brokers: [{ brokerId: nodeId, host, port }],
  }
}

const KEY_TYPE = { group: 0, transaction: 1 }

/** A transactional producer begins here, and this is the first answer that can carry a message. */
export function findCoordinator(
  endpoint: Endpoint,
  { keyType, coordinatorKeys }: Request<'FindCoordinator'>,
): Response<'FindCoordinator'> {
  const errorMessage = keyType === KEY_TYPE.transaction ? NO_TRANSACTIONS : NO_SHARE_GROUPS
  const answer =
    keyType === KEY_TYPE.group
      ? { ...SUCCESS, ...endpoint }
      : { errorCode: ERROR.unsupportedVersion, errorMessage, nodeId: -1, host: '', port: -1 }
  return { ...answer, coordinators: coordinatorKeys.map((key) => ({ ...answer, key })) }
}

function clusterIdOf(broker: Broker): string {
  return `aether-${broker.blueprint}`
}
