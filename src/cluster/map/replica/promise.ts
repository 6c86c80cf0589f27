/**
 * Storage of a replica's promise and its *incomplete* mark. Each has its own key, so they can be
 * written independently. A partition that has only ever been on one node has neither.
 *
 *     sealed      03 partition → format, epoch in 4 bytes
 *     incomplete  04 partition → format, epoch in 4 bytes, seq in 6
 */
import { BinaryReader, encodeBinary } from '../../../base/binary.ts'
import type { PartitionId } from '../../../base/ids.ts'
import type { Version } from '../../../base/port.ts'
import { readVersion, writeVersion } from '../../../base/write-version.ts'
import type { EngineOperation } from '../../../storage/index.ts'
import { assertFormat } from '../entry.ts'

const SEALED = 0x03
const INCOMPLETE = 0x04
const FORMAT = 1

/**
 * Sentinel for the version up to which an incomplete replica had every write. Used when the replica
 * has dropped its log, or its disk may have replaced a lost disk. It may then have acknowledged
 * more than any other replica has. No write has this version.
 */
export const VERSION_UNKNOWN: Version = { epoch: 2 ** 32 - 1, seq: 0 }

/** Returns the operation that stores the promise to reject all epochs before `epoch`. */
export function sealOperation(partition: PartitionId, epoch: number): EngineOperation {
  const value = encodeBinary((writer) => writer.uint8(FORMAT).uint32(epoch))
  return { kind: 'put', key: sealedKey(partition), value }
}

/**
 * Returns the operation that marks the replica as incomplete, with every write up to
 * `completeUpTo`. If that is undefined, the operation removes the mark.
 */
export function incompleteOperation(
  partition: PartitionId,
  completeUpTo: Version | undefined,
): EngineOperation {
  const key = incompleteKey(partition)
  if (completeUpTo === undefined) return { kind: 'delete', key }
  const value = encodeBinary((writer) => writeVersion(writer.uint8(FORMAT), completeUpTo))
  return { kind: 'put', key, value }
}

/** Reads the promise and the incomplete mark from the engine. */
export function readPromise(
  partition: PartitionId,
  view: (key: Uint8Array) => Uint8Array | undefined,
): StoredPromise {
  const sealed = view(sealedKey(partition))
  const incomplete = view(incompleteKey(partition))
  return {
    epoch: sealed === undefined ? 0 : openValue(sealed).uint32(),
    completeUpTo: incomplete === undefined ? undefined : readVersion(openValue(incomplete)),
  }
}

/** Returns the keys that `readPromise` reads. */
export function promiseKeys(partition: PartitionId): Uint8Array[] {
  return [sealedKey(partition), incompleteKey(partition)]
}

/**
 * The stored promise. `epoch` is 0 if there is none. `completeUpTo` is undefined for a complete
 * replica.
 */
export type StoredPromise = { readonly epoch: number; readonly completeUpTo: Version | undefined }

/** Checks a stored value's format byte, and returns a reader for the rest. */
function openValue(bytes: Uint8Array): BinaryReader {
  const reader = new BinaryReader(bytes)
  assertFormat(reader.uint8(), FORMAT)
  return reader
}

function sealedKey(partition: PartitionId): Uint8Array {
  return encodeBinary((writer) => writer.uint8(SEALED).uint16(partition))
}

function incompleteKey(partition: PartitionId): Uint8Array {
  return encodeBinary((writer) => writer.uint8(INCOMPLETE).uint16(partition))
}
