import { ok } from '../../base/result.ts'
import type { Broker, Partition, Refusal } from '../broker.ts'
import { batchHeader, splitBatches } from '../records/index.ts'
import { answerInTurn } from './answers.ts'
import { sizeOf } from './codec.ts'
import { ERROR, failureOf } from './errors.ts'
import type { Request, Response } from './messages.ts'
import { OwnershipCheck } from './ownership-check.ts'

/** Clients ask for 50 MiB, which each of them would hold in this process. They simply ask again. */
const RESPONSE_BYTES_MAX = 4 * 1024 * 1024

/** Clients wait for half a second to five; their requests time out after 30 s. */
const WAIT_MS_MAX = 30_000

/** From this version on, topics are named by their ids. */
const TOPIC_IDS_FROM = 13

type WantedTopic = Request<'Fetch'>['topics'][number]
type WantedPartition = WantedTopic['partitions'][number]
type FetchedTopic = NonNullable<Response<'Fetch'>['responses']>[number]
type FetchedPartition = NonNullable<FetchedTopic['partitions']>[number]

/**
 * Answers once `minBytes` are there or more waits than fits, a partition has an error, the time is
 * up, or `signal` aborts.
 * Fetch sessions are declined, so every request names all its partitions.
 */
export async function fetchRecords(
  broker: Broker,
  request: Request<'Fetch'>,
  version: number,
  signal: AbortSignal,
): Promise<Response<'Fetch'>> {
  if (request.sessionEpoch > 0) return { errorCode: ERROR.fetchSessionIdNotFound }
  const deadlineMs = performance.now() + Math.min(request.maxWaitMs, WAIT_MS_MAX)
  while (true) {
    const attempt = new FetchAttempt(broker, request, version)
    const responses = await attempt.read()
    const waitMs = deadlineMs - performance.now()
    if (attempt.isEnough || waitMs <= 0 || signal.aborted) return { responses }
    await nextAppend(attempt.endOffsets, waitMs, signal)
  }
}

/** Reads what is there now. */
class FetchAttempt {
  /** The end offset of each partition before it was read. */
  readonly endOffsets = new Map<Partition, number>()
  readonly #broker: Broker
  readonly #request: Request<'Fetch'>
  readonly #usesIds: boolean
  readonly #ownershipCheck: OwnershipCheck
  readonly #bytesMax: number
  #sizeBytes = 0
  #isFinal = false

  constructor(broker: Broker, request: Request<'Fetch'>, version: number) {
    this.#broker = broker
    this.#request = request
    this.#usesIds = version >= TOPIC_IDS_FROM
    this.#ownershipCheck = new OwnershipCheck(broker)
    this.#bytesMax = Math.min(request.maxBytes, RESPONSE_BYTES_MAX)
  }

  get isEnough(): boolean {
    return this.#isFinal || this.#sizeBytes >= this.#request.minBytes
  }

  read(): Promise<FetchedTopic[]> {
    return answerInTurn(this.#request.topics, async (wanted) => ({
      topic: wanted.topic,
      topicId: wanted.topicId,
      partitions: await answerInTurn(wanted.partitions, (each) => this.#read(wanted, each)),
    }))
  }

  async #read(from: WantedTopic, wanted: WantedPartition): Promise<FetchedPartition> {
    const broker = this.#broker
    const { partition: index, fetchOffset } = wanted
    const topic = this.#usesIds ? broker.topicById(from.topicId) : broker.topic(from.topic)
    const partition = topic?.partitions[index]
    if (partition === undefined) {
      const failed = this.#fail(index, await this.#ownershipCheck.ofPartition(from.topic, index))
      const isUnknownId =
        this.#usesIds && topic === undefined && failed.errorCode === ERROR.unknownTopicOrPartition
      return isUnknownId ? { ...failed, errorCode: ERROR.unknownTopicId } : failed
    }
    this.endOffsets.set(partition, partition.endOffset)
    const roomBytes = Math.min(wanted.partitionMaxBytes, this.#bytesMax - this.#sizeBytes)
    // Only the first batch of the whole answer may exceed the limits, so that a consumer advances.
    const isFirst = this.#sizeBytes === 0
    const read =
      isFirst || roomBytes > 0 ? await partition.read(fetchOffset, Math.max(roomBytes, 1)) : ok([])
    if (!read.ok) return this.#fail(index, read.error)
    const records = isFirst || sizeOf(read.value) <= roomBytes ? read.value : []
    // Waiting for `minBytes` is of no use to a consumer that is behind.
    this.#isFinal ||= read.value.length > 0 && offsetAfter(records) < partition.endOffset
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
    this.#isFinal = true
    const { errorCode } = failureOf(refusal, ERROR.notLeaderOrFollower)
    return { partitionIndex, errorCode, highWatermark: -1 }
  }
}

/** The offset of the record after the last batch in `pieces`. */
function offsetAfter(pieces: readonly Uint8Array[]): number {
  const last = pieces.slice(-1).flatMap(splitBatches).at(-1)
  return last === undefined ? 0 : batchHeader(last).lastOffset + 1
}

/** Resolves when a partition has grown beyond its offset, or after `waitMs`, or on `signal`. */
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
