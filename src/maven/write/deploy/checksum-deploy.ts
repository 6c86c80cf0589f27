import type { Digest } from '../../../base/ids.ts'
import type { BlobStore } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import type { Principal } from '../../../slice/index.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { pieces, readRefusal } from '../../store/content.ts'
import type { AnnouncedSums } from './announced-sums.ts'

type Known = {
  readonly sizeBytes: number
  readonly body: AsyncGenerator<Uint8Array, undefined>
}

/** Also the answer when the stored bytes are damaged, since the upload repairs them. */
export const SEND_THE_FILE = refusal(
  'not-found',
  'The server has no file with this checksum. Upload the file.',
)

/**
 * The body of an upload by checksum alone, as clients of Artifactory begin (`X-Checksum-Deploy`): a
 * large file that the server has under another name. Without one they send the whole file after the
 * 404.
 */
export async function knownBody(
  blobs: BlobStore,
  { sha256 }: AnnouncedSums,
  principal: Principal,
): Promise<Result<Known, Refusal>> {
  // Otherwise a checksum would be enough to get a copy of a hidden file.
  const digest = principal.may('read') ? (sha256 as Digest | undefined) : undefined
  const found = digest === undefined ? undefined : await blobs.stat(digest)
  if (digest === undefined || found === undefined) return err(SEND_THE_FILE)
  if (!found.ok) {
    return err(found.error.kind === 'unavailable' ? readRefusal(found.error) : SEND_THE_FILE)
  }
  return ok({ sizeBytes: found.value.sizeBytes, body: pieces(blobs, { kind: 'blob', digest }) })
}
