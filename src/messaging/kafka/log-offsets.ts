/** Handlers for ListOffsets and DeleteRecords. */
import { err, ok } from '../../base/result.ts'
import type { Broker, BrokerResult, Partition, TimedOffset } from '../broker.ts'
import { outOfRange } from '../log/log-reader.ts'
import { mapSequentially } from './answers.ts'
import { ERROR, failureOf } from './errors.ts'
import type { Request, Response } from './messages.ts'
import { OwnershipCheck } from './ownership-check.ts'

/** Kafka's special values for a partition's end offset and start offset. */
const LATEST = -1
const EARLIEST = -2

export async function listOffsets(
  broker: Broker,
  request: Request<'ListOffsets'>,
): Promise<Response<'ListOffsets'>> {
  // If another process has taken over the topics, the end offsets in this process are stale.
  const confirmed = await broker.confirm()
  const ownershipCheck = new OwnershipCheck(broker)
  const find = async (name: string, index: number, timestampMs: number) => {
    if (!confirmed.ok) return confirmed
    const partition = broker.topic(name)?.partitions[index]
    if (partition !== undefined) return offsetAt(partition, timestampMs)
    return err(await ownershipCheck.missingPartitionError(name, index))
  }
  const topics = await mapSequentially(request.topics, async ({ name, partitions }) => ({
    name,
    partitions: await mapSequentially(partitions, async ({ partitionIndex, timestamp }) => {
      // Other special values, such as -3 for the largest timestamp, need later request versions.
      if (timestamp < EARLIEST) return { partitionIndex, errorCode: ERROR.unsupportedVersion }
      const found = await find(name, partitionIndex, timestamp)
      if (!found.ok) return { partitionIndex, ...failureOf(found.error, ERROR.notLeaderOrFollower) }
      const { offset = -1, timestampMs = -1 } = found.value ?? {}
      return { partitionIndex, offset, timestamp: timestampMs }
    }),
  }))
  return { topics }
}

export async function deleteRecords(
  broker: Broker,
  request: Request<'DeleteRecords'>,
): Promise<Response<'DeleteRecords'>> {
  const ownershipCheck = new OwnershipCheck(broker)
  const deleteBefore = async (name: string, index: number, offset: number) => {
    const partition = broker.topic(name)?.partitions[index]
    if (partition === undefined) return err(await ownershipCheck.missingPartitionError(name, index))
    const owned = broker.checkOwnership(name)
    if (!owned.ok) return owned
    if (offset < LATEST) return outOfRange(offset, partition)
    return partition.deleteBefore(offset === LATEST ? partition.endOffset : offset)
  }
  const topics = await mapSequentially(request.topics, async ({ name, partitions }) => ({
    name,
    partitions: await mapSequentially(partitions, async ({ partitionIndex, offset }) => {
      if (isOnlyCompacted(broker, name)) {
        broker.warn(
          { topic: name },
          'DeleteRecords is not allowed because cleanup.policy is compact',
        )
        return { partitionIndex, lowWatermark: -1, errorCode: ERROR.policyViolation }
      }
      const deleted = await deleteBefore(name, partitionIndex, offset)
      if (deleted.ok) return { partitionIndex, lowWatermark: deleted.value }
      const failure = failureOf(deleted.error, ERROR.notLeaderOrFollower)
      return { partitionIndex, lowWatermark: -1, ...failure }
    }),
  }))
  return { topics }
}

function isOnlyCompacted(broker: Broker, topic: string): boolean {
  const config = broker.topic(topic)?.config()
  const policy = config?.find(({ name }) => name === 'cleanup.policy')?.value ?? ''
  return policy.includes('compact') && !policy.includes('delete')
}

async function offsetAt(
  partition: Partition,
  timestampMs: number,
): Promise<BrokerResult<TimedOffset | undefined>> {
  if (timestampMs === LATEST) return ok({ offset: partition.endOffset, timestampMs: -1 })
  if (timestampMs === EARLIEST) return ok({ offset: partition.startOffset, timestampMs: -1 })
  return partition.offsetAt(timestampMs)
}
