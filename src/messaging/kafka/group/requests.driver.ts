/** Handlers for the Kafka requests of consumer groups and group administration tools. */
import { randomUUID } from 'node:crypto'
import type { Broker, Refusal, TopicPartition } from '../../broker.ts'
import { METADATA_LENGTH_MAX } from '../../offsets.ts'
import { mapConcurrently, mapSequentially } from '../answers.ts'
import { ERROR, failureOf } from '../errors.ts'
import type { Request, Response } from '../messages.ts'
import { OPERATIONS } from '../operations.ts'
import { OwnershipCheck } from '../ownership-check.ts'
import { Coordinator } from './coordinator.driver.ts'
import { type Group, type GroupReply, type GroupRequest, SESSION_TIMEOUT_MS } from './group.ts'
import { metadataOf, subscribedTopics } from './member.ts'

/** Length limit for a group id, which is part of a map key. */
const GROUP_ID_LENGTH_MAX = 255

/** Length limit for the client or instance id that prefixes a member id. */
const MEMBER_PREFIX_LENGTH_MAX = 200

/** First LeaveGroup version that lists several members, each with its own error code. */
const LEAVE_BATCHES_FROM = 3

/** First OffsetFetch version that lists several groups. */
const FETCH_BATCHES_FROM = 8

type Client = { readonly version: number; readonly clientId: string; readonly clientHost: string }

export class GroupRequests {
  readonly #broker: Broker
  readonly #coordinator: Coordinator

  constructor(broker: Broker) {
    this.#broker = broker
    this.#coordinator = new Coordinator(broker)
  }

  async join(request: Request<'JoinGroup'>, client: Client): Promise<Response<'JoinGroup'>> {
    const { sessionTimeoutMs, rebalanceTimeoutMs, groupInstanceId, protocolType } = request
    const { version, clientId, clientHost } = client
    if (sessionTimeoutMs < SESSION_TIMEOUT_MS.min || sessionTimeoutMs > SESSION_TIMEOUT_MS.max) {
      return { errorCode: ERROR.invalidSessionTimeout, memberId: request.memberId }
    }
    const isNew = request.memberId === ''
    const prefix = (groupInstanceId ?? clientId).slice(0, MEMBER_PREFIX_LENGTH_MAX).toWellFormed()
    const member = {
      memberId: isNew ? `${prefix}-${randomUUID()}` : request.memberId,
      groupInstanceId,
      clientId,
      clientHost,
      sessionTimeoutMs,
      rebalanceTimeoutMs: rebalanceTimeoutMs > 0 ? rebalanceTimeoutMs : sessionTimeoutMs,
      // Copy the metadata, since a view would keep the whole frame in memory.
      protocols: request.protocols.map(({ name, metadata }) => ({
        name,
        metadata: new Uint8Array(metadata),
      })),
      assignment: new Uint8Array(),
    }
    const join = { kind: 'join', member, isNew, protocolType, version } as const
    return { memberId: request.memberId, ...(await this.#send(request.groupId, join)) }
  }

  sync(request: Request<'SyncGroup'>): Promise<Response<'SyncGroup'>> {
    return this.#send(request.groupId, { kind: 'sync', request })
  }

  heartbeat(claim: Request<'Heartbeat'>): Promise<Response<'Heartbeat'>> {
    return this.#send(claim.groupId, { kind: 'heartbeat', claim })
  }

  async leave(request: Request<'LeaveGroup'>, version: number): Promise<Response<'LeaveGroup'>> {
    const { groupId, memberId } = request
    if (version < LEAVE_BATCHES_FROM) {
      const identity = { memberId, groupInstanceId: null }
      const { errorCode } = await this.#send(groupId, { kind: 'leave', identity })
      return { errorCode }
    }
    const members = await mapSequentially(request.members, async (identity) => {
      const { errorCode } = await this.#send(groupId, { kind: 'leave', identity })
      return { ...identity, errorCode }
    })
    return { members }
  }

  async commitOffsets(request: Request<'OffsetCommit'>): Promise<Response<'OffsetCommit'>> {
    const { groupId, memberId, groupInstanceId, generationIdOrMemberEpoch } = request
    const ownershipCheck = new OwnershipCheck(this.#broker)
    const checked = await mapConcurrently(request.topics, async ({ name, partitions }) => ({
      name,
      partitions: await mapConcurrently(partitions, async (partition) => ({
        ...partition,
        errorCode: await this.#checkCommit(name, partition, ownershipCheck),
      })),
    }))
    const offsets = checked.flatMap(({ name, partitions }) =>
      partitions
        .filter(({ errorCode }) => errorCode === ERROR.none)
        .map(({ partitionIndex, committedOffset, committedMetadata }) => ({
          topic: name,
          partition: partitionIndex,
          offset: committedOffset,
          metadata: committedMetadata || undefined,
        })),
    )
    const claim = { memberId, groupInstanceId, generationId: generationIdOrMemberEpoch }
    let { errorCode } = await this.#send(groupId, { kind: 'commit', claim })
    if (errorCode === ERROR.none && offsets.length > 0) {
      const retentionMs = request.retentionTimeMs < 0 ? undefined : request.retentionTimeMs
      const committed = await this.#broker.commitOffsets(groupId, offsets, retentionMs)
      if (!committed.ok) {
        errorCode = groupCodeOf(committed.error)
        if (errorCode === ERROR.policyViolation) {
          this.#broker.warn({ reason: committed.error.detail }, 'offsets were not committed')
        }
      }
    }
    const topics = checked.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map((partition) => ({
        ...partition,
        errorCode: partition.errorCode === ERROR.none ? errorCode : partition.errorCode,
      })),
    }))
    return { topics }
  }

  async fetchOffsets(
    request: Request<'OffsetFetch'>,
    version: number,
  ): Promise<Response<'OffsetFetch'>> {
    if (version < FETCH_BATCHES_FROM) return this.#fetchGroupOffsets(request)
    return {
      groups: await mapSequentially(request.groups, (group) => this.#fetchGroupOffsets(group)),
    }
  }

  async deleteOffsets(request: Request<'OffsetDelete'>): Promise<Response<'OffsetDelete'>> {
    const { groupId } = request
    const group = await this.#findExisting(groupId)
    if (typeof group === 'number') return { errorCode: group }
    if (group.state !== 'Empty' && group.protocolType !== 'consumer') {
      return { errorCode: ERROR.nonEmptyGroup }
    }
    const subscribed = subscribedTopics(group.members)
    const ownershipCheck = new OwnershipCheck(this.#broker)
    const topics = await mapSequentially(request.topics, async ({ name, partitions }) => ({
      name,
      partitions: await mapConcurrently(partitions, async ({ partitionIndex }) => {
        const errorCode = await this.#checkPartition(name, partitionIndex, ownershipCheck)
        if (errorCode !== ERROR.none) return { partitionIndex, errorCode }
        // If a subscription is malformed, any topic may be in use.
        const isInUse = subscribed?.has(name) ?? true
        return { partitionIndex, errorCode: isInUse ? ERROR.groupSubscribedToTopic : ERROR.none }
      }),
    }))
    const deletable = topics.flatMap(({ name, partitions }) =>
      partitions
        .filter(({ errorCode }) => errorCode === ERROR.none)
        .map(({ partitionIndex }) => ({ topic: name, partition: partitionIndex })),
    )
    const deleted = await this.#broker.deleteOffsets(groupId, deletable)
    return deleted.ok ? { topics } : { errorCode: groupCodeOf(deleted.error) }
  }

  async describe(request: Request<'DescribeGroups'>): Promise<Response<'DescribeGroups'>> {
    const { groups, includeAuthorizedOperations } = request
    const described = await mapSequentially([...new Set(groups)], async (groupId) => {
      const group = await this.#findExisting(groupId)
      if (group === ERROR.groupIdNotFound) return { groupId, groupState: 'Dead' }
      if (typeof group === 'number') return { groupId, errorCode: group }
      const isStable = group.state === 'Stable'
      const members = group.members.map((member) => ({
        ...member,
        memberMetadata: isStable ? metadataOf(member, group.protocolName) : new Uint8Array(),
        memberAssignment: isStable ? member.assignment : new Uint8Array(),
      }))
      return {
        ...summaryOf(groupId, group),
        protocolData: isStable ? group.protocolName : '',
        members,
        authorizedOperations: includeAuthorizedOperations
          ? OPERATIONS.group
          : OPERATIONS.notRequested,
      }
    })
    return { groups: described }
  }

  async list({ statesFilter }: Request<'ListGroups'>): Promise<Response<'ListGroups'>> {
    const confirmed = await this.#broker.confirm()
    if (!confirmed.ok) return { errorCode: ERROR.coordinatorNotAvailable }
    const activeGroups = this.#coordinator.groups()
    const states = new Set(statesFilter.map((state) => state.toLowerCase()))
    const groups = [...new Set([...activeGroups.keys(), ...this.#broker.groups()])]
      .map((groupId) => summaryOf(groupId, activeGroups.get(groupId)))
      .filter(({ groupState }) => states.size === 0 || states.has(groupState.toLowerCase()))
    return { groups }
  }

  async delete({ groupsNames }: Request<'DeleteGroups'>): Promise<Response<'DeleteGroups'>> {
    const results = await mapSequentially(groupsNames, async (groupId) => {
      const group = await this.#findExisting(groupId)
      if (typeof group === 'number') return { groupId, errorCode: group }
      if (group.state !== 'Empty') return { groupId, errorCode: ERROR.nonEmptyGroup }
      const deleted = await this.#broker.deleteGroup(groupId)
      return { groupId, errorCode: deleted.ok ? ERROR.none : groupCodeOf(deleted.error) }
    })
    return { results }
  }

  async #send(groupId: string, request: GroupRequest): Promise<GroupReply> {
    if (!isGroupId(groupId)) return { errorCode: ERROR.invalidGroupId }
    return this.#coordinator.send(groupId, request)
  }

  /** Returns the group if it has members or offsets, and otherwise an error code. */
  async #findExisting(groupId: string): Promise<Group | number> {
    if (!isGroupId(groupId)) return ERROR.invalidGroupId
    const found = await this.#coordinator.find(groupId)
    if (!found.ok) return groupCodeOf(found.error)
    if (found.value.state !== 'Empty' || this.#broker.groups().includes(groupId)) return found.value
    const confirmed = await this.#broker.confirm()
    return confirmed.ok ? ERROR.groupIdNotFound : ERROR.coordinatorNotAvailable
  }

  async #checkCommit(
    topic: string,
    requested: PartitionCommit,
    ownershipCheck: OwnershipCheck,
  ): Promise<number> {
    const errorCode = await this.#checkPartition(topic, requested.partitionIndex, ownershipCheck)
    if (errorCode !== ERROR.none) return errorCode
    const isTooLarge = (requested.committedMetadata?.length ?? 0) > METADATA_LENGTH_MAX
    return isTooLarge ? ERROR.offsetMetadataTooLarge : ERROR.none
  }

  async #checkPartition(
    topic: string,
    index: number,
    ownershipCheck: OwnershipCheck,
  ): Promise<number> {
    if (this.#broker.topic(topic)?.partitions[index] !== undefined) return ERROR.none
    return groupCodeOf(await ownershipCheck.missingPartitionError(topic, index))
  }

  /**
   * Returns a group's offsets. Errors are repeated in each partition, as version 1 has no other
   * field for them.
   */
  async #fetchGroupOffsets({ groupId, topics }: Request<'OffsetFetch'>['groups'][number]) {
    const read = isGroupId(groupId) ? await this.#broker.committedOffsets(groupId) : undefined
    let errorCode: number = ERROR.none
    if (read === undefined) errorCode = ERROR.invalidGroupId
    else if (!read.ok) errorCode = groupCodeOf(read.error)
    const committed = read?.ok ? read.value : []
    const byPartition = new Map(
      committed.map((commit) => [`${commit.partition}/${commit.topic}`, commit]),
    )
    // Null requests all partitions that have an offset.
    const requested = topics ?? groupByTopic(committed)
    const topicOffsets = requested.map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => {
        const { offset = -1, metadata = '' } = byPartition.get(`${partitionIndex}/${name}`) ?? {}
        return { partitionIndex, committedOffset: offset, metadata, errorCode }
      }),
    }))
    return { groupId, errorCode, topics: topicOffsets }
  }
}

type PartitionCommit = Request<'OffsetCommit'>['topics'][number]['partitions'][number]

/**
 * Summarizes a group. The type defaults to `consumer`, since tools show offsets only for that type.
 */
function summaryOf(groupId: string, group: Group | undefined) {
  return {
    groupId,
    groupState: group?.state ?? 'Empty',
    protocolType: group?.protocolType || 'consumer',
  }
}

function groupByTopic(partitions: readonly TopicPartition[]) {
  const byTopic = Map.groupBy(partitions, ({ topic }) => topic)
  return Array.from(byTopic, ([name, topicPartitions]) => ({
    name,
    partitionIndexes: topicPartitions.map(({ partition }) => partition),
  }))
}

function isGroupId(text: string): boolean {
  return text.length > 0 && text.length <= GROUP_ID_LENGTH_MAX
}

function groupCodeOf(refusal: Refusal): number {
  if (refusal.kind === 'invalid-name') return ERROR.invalidGroupId
  return failureOf(refusal, ERROR.coordinatorNotAvailable).errorCode
}
