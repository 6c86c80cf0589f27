import { ok } from '../../base/result.ts'
import type { Broker, Partition, Refusal } from '../broker.ts'
import { batchHeader, splitBatches } from '../records/index.ts'
import { mapSequentially } from './answers.ts'
import { sizeOf } from './codec.ts'
import { ERROR, failureOf } from './errors.ts'
import type { Request, Response } from './messages.ts'
import { OwnershipCheck } from './ownership-check.ts'

/**
 * Response size limit. Clients request 50 MiB, which this process would have to buffer for each
 * client. They fetch the rest with further requests.
 */
const RESPONSE_BYTES_MAX = 4 * 1024 * 1024

/** Wait limit. Clients typically wait 0.5 to 5 s, and their requests time out after 30 s. */
const WAIT_MS_MAX = 30_000

/** First Fetch version that identifies topics by id. */
const TOPIC_IDS_FROM = 13

type RequestedTopic = Request<'Fetch'>['topics'][number]
type RequestedPartition = RequestedTopic['partitions'][number]
type FetchedTopic = NonNullable<Response<'Fetch'>['responses']>[number]
type FetchedPartition = NonNullable<FetchedTopic['partitions']>[number]

/**
 * Handles a Fetch request. Responds once `minBytes` are available, more data is available than
 * fits, a partition has an error, the wait time expires, or `signal` aborts. Fetch sessions are
 * declined, so every request lists all its partitions.
 */
export async function fetchRecords(
  broker: Broker,
  request: Request<'Fetch'>,
  version: number,
  signal: AbortSignal,
): Promise<Response<'Fetch'>> {
  // A positive epoch continues a fetch session.
  if (request.sessionEpoch > 0) return { errorCode: ERROR.fetchSessionIdNotFound }
  const deadlineMs = performance.now() + Math.min(request.maxWaitMs, WAIT_MS_MAX)
  while (true) {
    const attempt = new FetchAttempt(broker, request, version)
    const responses = await attempt.read()
    const waitMs = deadlineMs - performance.now()
    if (attempt.isReady || waitMs <= 0 || signal.aborted) return { responses }
    await nextAppend(attempt.endOffsets, waitMs, signal)
  }
}

/** One pass over the requested partitions, which reads the available data without waiting. */
class FetchAttempt {
  /** The end offset of each partition before it was read. */
  readonly endOffsets = new Map<Partition, number>()
  readonly #broker: Broker
  readonly #request: Request<'Fetch'>
  readonly #usesIds: boolean
  readonly #ownershipCheck: OwnershipCheck
  readonly #bytesMax: number
  #sizeBytes = 0
  /** True if the response must not wait for `minBytes`. */
  #shouldRespondNow = false

  constructor(broker: Broker, request: Request<'Fetch'>, version: number) {
    this.#broker = broker
    this.#request = request
    this.#usesIds = version >= TOPIC_IDS_FROM
    this.#ownershipCheck = new OwnershipCheck(broker)
    this.#bytesMax = Math.min(request.maxBytes, RESPONSE_BYTES_MAX)
  }

  get isReady(): boolean {
    return this.#shouldRespondNow || this.#sizeBytes >= this.#request.minBytes
  }

  read(): Promise<FetchedTopic[]> {
    return mapSequentially(this.#request.topics, async (requested) => ({
      topic: requested.topic,
      topicId: requested.topicId,
      partitions: await mapSequentially(requested.partitions, (partition) =>
        this.#readPartition(requested, partition),
      ),
    }))
  }

  async #readPartition(
    requestedTopic: RequestedTopic,
    requested: RequestedPartition,
  ): Promise<FetchedPartition> {
    const broker = this.#broker
    const { partition: index, fetchOffset } = requested
    const topic = this.#usesIds
      ? broker.topicById(requestedTopic.topicId)
      : broker.topic(requestedTopic.topic)
    const partition = topic?.partitions[index]
    if (partition === undefined) {
      const refusal = await this.#ownershipCheck.missingPartitionError(requestedTopic.topic, index)
      const failed = this.#fail(index, refusal)
      const isUnknownId =
        this.#usesIds && topic === undefined && failed.errorCode === ERROR.unknownTopicOrPartition
      return isUnknownId ? { ...failed, errorCode: ERROR.unknownTopicId } : failed
    }
    this.endOffsets.set(partition, partition.endOffset)
    const remainingBytes = Math.min(requested.partitionMaxBytes, this.#bytesMax - this.#sizeBytes)
    // Only the response's first batch may exceed the limits, so that a consumer always advances.
    const isFirst = this.#sizeBytes === 0
    const shouldRead = isFirst || remainingBytes > 0
    const read = shouldRead
      ? await partition.read(fetchOffset, Math.max(remainingBytes, 1))
      : ok([])
    if (!read.ok) return this.#fail(index, read.error)
    const fits = isFirst || sizeOf(read.value) <= remainingBytes
    const records = fits ? read.value : []
    // A consumer that is behind should not wait for `minBytes`.
    if (!this.#shouldRespondNow && read.value.length > 0) {
      this.#shouldRespondNow = !fits || offsetAfter(records) < partition.endOffset
    }
    this.#sizeBytes += sizeOf(records)
    return {
      partitionIndex: index,
      highWatermark: partition.endOffset,
      lastStableOffset: partition.endOffset,
      logStartOffset: partition.startOffset,
      records,
    }
  }

  #fail(partitionIndex: number, refusal: Refusal): FetchedPartition {
    this.#shouldRespondNow = true
    const { errorCode } = failureOf(refusal, ERROR.notLeaderOrFollower)
    return { partitionIndex, errorCode, highWatermark: -1 }
  }
}

/** Returns the offset that follows the last batch in `pieces`. */
function offsetAfter(pieces: readonly Uint8Array[]): number {
  const last = pieces.slice(-1).flatMap(splitBatches).at(-1)
  return last === undefined ? 0 : batchHeader(last).lastOffset + 1
}

/**
 * Resolves when a partition grows past its given offset or closes, `waitMs` elapses, or `signal`
 * aborts.
 */
function nextAppend(
  endOffsets: ReadonlyMap<Partition, number>,
  waitMs: number,
  signal: AbortSignal,
): Promise<void> {
  return new Promise((resolve) => {
    const stops = [...endOffsets.keys()].map((partition) => partition.onAppend(wake))
    const timer = setTimeout(wake, Math.ceil(waitMs))
    signal.addEventListener('abort', wake)
    if ([...endOffsets].some(([partition, offset]) => partition.endOffset > offset)) wake()

    function wake(): void {
      clearTimeout(timer)
      signal.removeEventListener('abort', wake)
      for (const stop of stops) stop()
      resolve()
    }
  })
}
