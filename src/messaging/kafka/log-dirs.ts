import type { Broker } from '../broker.ts'
import { ERROR } from './errors.ts'
import type { Request, Response } from './messages.ts'

/**
 * Reports the partition sizes under one virtual directory, whose capacity is the blueprint's quota.
 */
export async function describeLogDirs(
  broker: Broker,
  request: Request<'DescribeLogDirs'>,
): Promise<Response<'DescribeLogDirs'>> {
  const logDir = `/aether/${broker.blueprint}`
  const confirmed = await broker.confirm()
  if (!confirmed.ok) return { results: [{ logDir, errorCode: ERROR.requestTimedOut }] }
  // A request with `topics: null` covers all partitions of all topics.
  const requested =
    request.topics && new Map(request.topics.map(({ topic, partitions }) => [topic, partitions]))
  const topics = broker.topics().flatMap(({ name, partitions: logs }) => {
    const indexes = new Set(requested === null ? logs.keys() : requested.get(name))
    const partitions = logs
      .map(({ sizeBytes }, partitionIndex) => ({ partitionIndex, partitionSize: sizeBytes }))
      .filter(({ partitionIndex }) => indexes.has(partitionIndex))
    return partitions.length === 0 ? [] : { name, partitions }
  })
  const { quota } = broker.settings
  const usableBytes = Math.max(0, quota - broker.sizeBytes)
  return { results: [{ logDir, topics, totalBytes: quota, usableBytes }] }
}
