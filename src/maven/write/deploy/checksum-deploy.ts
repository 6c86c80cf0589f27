import type { Digest } from '../../../base/ids.ts'
import type { BlobStore } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import type { Principal } from '../../../slice/index.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { readPieces, readRefusal } from '../../store/content.ts'
import type { AnnouncedSums } from './announced-sums.ts'

type StoredBody = {
  readonly sizeBytes: number
  readonly body: AsyncGenerator<Uint8Array, undefined>
}

/**
 * Error that makes the client upload the file. It is also used if the stored bytes are damaged,
 * because the upload repairs them.
 */
export const SEND_THE_FILE = refusal(
  'not-found',
  'The server has no file with this checksum. Upload the file.',
)

/**
 * Returns the body for an upload by checksum (`X-Checksum-Deploy`), which Artifactory clients try
 * first. It requires a SHA-256 that matches a file in the blob store, which holds only large files.
 * Otherwise the client gets a 404, and sends the whole file.
 */
export async function findBodyByChecksum(
  blobs: BlobStore,
  { sha256 }: AnnouncedSums,
  principal: Principal,
): Promise<Result<StoredBody, Refusal>> {
  // Require global read permission, or a checksum would be enough to copy a hidden file.
  if (!principal.may('read') || sha256 === undefined) return err(SEND_THE_FILE)
  const digest = sha256 as Digest
  const found = await blobs.stat(digest)
  if (!found.ok) {
    return err(found.error.kind === 'unavailable' ? readRefusal(found.error) : SEND_THE_FILE)
  }
  return ok({ sizeBytes: found.value.sizeBytes, body: readPieces(blobs, { kind: 'blob', digest }) })
}
