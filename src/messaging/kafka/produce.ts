import { err, ok, type Result } from '../../base/result.ts'
import type { Broker } from '../broker.ts'
import { type BatchRefusal, validateBatch } from '../records/index.ts'
import { mapConcurrently } from './answers.ts'
import { ERROR, type Failure, failureOf } from './errors.ts'
import type { Request, Response } from './messages.ts'
import { OwnershipCheck } from './ownership-check.ts'
import { NO_TRANSACTIONS } from './unsupported.ts'

/** Limit on decompressed bytes per request, since all blueprints share the event loop. */
const REQUEST_UNPACKED_BYTES_MAX = 128 * 1024 * 1024

type Batch = Request<'Produce'>['topicData'][number]['partitionData'][number]
type Appended = { readonly baseOffset: number; readonly logStartOffset: number }

/**
 * Handles a Produce request. Batches are appended in call order, so calls may overlap. A batch
 * succeeds only once a majority has synced it, regardless of `acks`.
 */
export async function produce(
  broker: Broker,
  request: Request<'Produce'>,
): Promise<Response<'Produce'>> {
  const shared = {
    ownershipCheck: new OwnershipCheck(broker),
    budget: { unpackedBytes: REQUEST_UNPACKED_BYTES_MAX },
  }
  const refusal = validateRequest(request)
  const responses = await mapConcurrently(request.topicData, async ({ name, partitionData }) => ({
    name,
    partitionResponses: await mapConcurrently(partitionData, async (batch) => {
      const { index } = batch
      const stored = refusal ?? (await store(broker, name, batch, shared))
      // Send -1, since some clients take the default offset 0 as success.
      return stored.ok ? { index, ...stored.value } : { index, baseOffset: -1, ...stored.error }
    }),
  }))
  return { responses }
}

/**
 * Handles InitProducerId. Like Kafka, it returns a new producer id on every call, even if the
 * producer requests its next epoch.
 */
export function initProducerId(
  broker: Broker,
  { transactionalId }: Request<'InitProducerId'>,
): Response<'InitProducerId'> {
  if (transactionalId === null) return { producerId: broker.newProducerId(), producerEpoch: 0 }
  return { errorCode: ERROR.unsupportedVersion, producerEpoch: -1 }
}

async function store(
  broker: Broker,
  name: string,
  { index, records }: Batch,
  { ownershipCheck, budget }: { ownershipCheck: OwnershipCheck; budget: { unpackedBytes: number } },
): Promise<Result<Appended, Failure>> {
  const topic = broker.topic(name)
  const partition = topic?.partitions[index]
  if (topic === undefined || partition === undefined) {
    return err(failureOf(await ownershipCheck.missingPartitionError(name, index)))
  }
  const batch = records ?? new Uint8Array()
  const checked = validateBatch(batch, { ...topic.batchRules(), budget })
  if (!checked.ok) return err(batchFailureOf(checked.error))
  const appended = await partition.append(batch)
  if (!appended.ok) return err(failureOf(appended.error))
  return ok({ baseOffset: appended.value, logStartOffset: partition.startOffset })
}

function validateRequest({ acks, transactionalId }: Request<'Produce'>) {
  if (transactionalId) return err(TRANSACTION_FAILURE)
  if (acks >= -1 && acks <= 1) return undefined
  return err({ errorCode: ERROR.invalidRequiredAcks, errorMessage: 'acks must be all, 1 or 0' })
}

const TRANSACTION_FAILURE = { errorCode: ERROR.unsupportedVersion, errorMessage: NO_TRANSACTIONS }

function batchFailureOf({ kind, message: errorMessage }: BatchRefusal): Failure {
  switch (kind) {
    case 'transactional':
      return TRANSACTION_FAILURE
    case 'corrupt':
      return { errorCode: ERROR.corruptMessage, errorMessage }
    case 'invalid':
      return { errorCode: ERROR.invalidRecord, errorMessage }
    case 'timestamp':
      return { errorCode: ERROR.invalidTimestamp, errorMessage }
    case 'too-large':
      return { errorCode: ERROR.messageTooLarge, errorMessage }
  }
}
