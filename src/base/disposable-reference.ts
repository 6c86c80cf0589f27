/** References to blobs that can be made again. Backups leave out a blob that has no other. */
import { sha256Hex } from './hash.ts'
import type { BlobReference, RequestId } from './ids.ts'

/** Half of a reference. Other references are random, and do not begin like this. */
const PREFIX = 'f'.repeat(16)

export function disposableReference(unique: RequestId): BlobReference {
  return (PREFIX + sha256Hex(unique).slice(0, PREFIX.length)) as BlobReference
}

export function isDisposable(reference: BlobReference): boolean {
  return reference.startsWith(PREFIX)
}
