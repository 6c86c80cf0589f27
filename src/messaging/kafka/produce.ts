import { err, ok, type Result } from '../../base/result.ts'
import type { Broker, Outcome, Partition, Topic } from '../broker.ts'
import { type BatchHeader, type BatchRefusal, validateBatch } from '../records/index.ts'
import { Absence } from './absence.ts'
import { answerEach } from './answers.ts'
import { ERROR, type Failure, failureOf, isTransient } from './errors.ts'
import type { Request, Response } from './messages.ts'
import { NO_TRANSACTIONS } from './unsupported.ts'

type Appended = { readonly baseOffset: number; readonly logStartOffset: number }

/** The Produce requests of one connection. */
export class Producing {
  readonly #broker: Broker
  /** For each partition, the first batch of an idempotent producer until it is stored. */
  readonly #firstBatches = new WeakMap<Partition, FirstBatch>()

  constructor(broker: Broker) {
    this.#broker = broker
  }

  /**
   * Appends in the order of the calls, so the next need not wait for this one. Whatever `acks` asks
   * for, the answer comes when a majority has synced.
   */
  async produce(request: Request<'Produce'>): Promise<Response<'Produce'>> {
    const absence = new Absence(this.#broker)
    const refusal = refuseRequest(request)
    const responses = await answerEach(request.topicData, async ({ name, partitionData }) => ({
      name,
      partitionResponses: await answerEach(partitionData, async ({ index, records }) => {
        const stored = refusal ?? (await this.#store(name, index, records, absence))
        // The definition's default is offset 0, which some clients take for success.
        return stored.ok ? { index, ...stored.value } : { index, baseOffset: -1, ...stored.error }
      }),
    }))
    return { responses }
  }

  async #store(
    name: string,
    index: number,
    records: Uint8Array | null,
    absence: Absence,
  ): Promise<Result<Appended, Failure>> {
    const topic = this.#broker.topic(name)
    const partition = topic?.partitions[index]
    if (topic === undefined || partition === undefined) {
      return err(failureOf(await absence.ofPartition(name, index)))
    }
    const batch = records ?? new Uint8Array()
    const header = validateBatch(batch, rulesOf(topic))
    if (!header.ok) return err(batchFailureOf(header.error))
    const appended = await this.#append(partition, batch, header.value)
    if (!appended.ok) return err(failureOf(appended.error))
    return ok({ baseOffset: appended.value, logStartOffset: partition.startOffset })
  }

  /**
   * The log takes any sequence from a producer that it does not know. So a producer's second batch
   * waits for the first, and shares its fate: it would overtake one that has to be sent again.
   */
  #append(partition: Partition, batch: Uint8Array, header: BatchHeader): Promise<Outcome<number>> {
    const producer = `${header.producerId}/${header.producerEpoch}`
    const first = this.#firstBatches.get(partition)
    if (first?.producer === producer && header.baseSequence > 0) {
      return first.outcome.then((outcome) =>
        mayBeSentAgain(outcome) ? outcome : partition.append(batch),
      )
    }
    const outcome = partition.append(batch)
    if (header.producerId >= 0 && header.baseSequence === 0) {
      this.#firstBatches.set(partition, { producer, outcome })
      void outcome.then((result) => {
        const isCurrent = this.#firstBatches.get(partition)?.outcome === outcome
        if (isCurrent && !mayBeSentAgain(result)) this.#firstBatches.delete(partition)
      })
    }
    return outcome
  }
}

type FirstBatch = { readonly producer: string; readonly outcome: Promise<Outcome<number>> }

/** Every call gives a new id, also to a producer that asks for its next epoch, as Kafka does. */
export function initProducerId(
  broker: Broker,
  { transactionalId }: Request<'InitProducerId'>,
): Response<'InitProducerId'> {
  if (transactionalId === null) return { producerId: broker.newProducerId(), producerEpoch: 0 }
  return { errorCode: ERROR.unsupportedVersion, producerEpoch: -1 }
}

function mayBeSentAgain(outcome: Outcome<number>): boolean {
  return !outcome.ok && isTransient(outcome.error)
}

function refuseRequest({ acks, transactionalId }: Request<'Produce'>) {
  if (transactionalId) return err(TRANSACTION_FAILURE)
  if (acks >= -1 && acks <= 1) return undefined
  return err({ errorCode: ERROR.invalidRequiredAcks, errorMessage: 'acks is all, 1 or 0' })
}

const TRANSACTION_FAILURE = { errorCode: ERROR.unsupportedVersion, errorMessage: NO_TRANSACTIONS }

function rulesOf(topic: Topic): { requireKeys: boolean; bytesMax: number | undefined } {
  const config = topic.config()
  const configured = (name: string) => config.find((entry) => entry.name === name)?.value
  return {
    requireKeys: configured('cleanup.policy')?.includes('compact') ?? false,
    bytesMax: Number(configured('max.message.bytes')) || undefined,
  }
}

function batchFailureOf({ kind, message: errorMessage }: BatchRefusal): Failure {
  switch (kind) {
    case 'transactional':
      return TRANSACTION_FAILURE
    case 'corrupt':
      return { errorCode: ERROR.corruptMessage, errorMessage }
    case 'invalid':
      return { errorCode: ERROR.invalidRecord, errorMessage }
    case 'too-large':
      return { errorCode: ERROR.messageTooLarge, errorMessage }
  }
}
