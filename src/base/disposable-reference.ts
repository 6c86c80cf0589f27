/** References to blobs that can be recreated. Backups omit a blob that has only such references. */
import { sha256Hex } from './hash.ts'
import type { BlobReference, RequestId } from './ids.ts'

/**
 * First half of a disposable reference. Other references are random, so they do not begin with it.
 */
const PREFIX = 'f'.repeat(16)

export function disposableReference(unique: RequestId): BlobReference {
  return (PREFIX + sha256Hex(unique).slice(0, PREFIX.length)) as BlobReference
}

export function isDisposable(reference: BlobReference): boolean {
  return reference.startsWith(PREFIX)
}
