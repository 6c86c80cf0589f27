import { POM_BYTES_MAX } from '../../../base/pom-limit.ts'
import type { BlobStore } from '../../../base/port.ts'
import { ok, type Result } from '../../../base/result.ts'
import { type PomFacts, parsePom } from '../../model/pom.ts'
import type { Refusal } from '../../model/refusal.ts'
import { readContent } from '../../store/content.ts'
import type { Content } from './request-body.ts'

/**
 * Parses an uploaded POM. Returns undefined if it is malformed or too large, because such a POM is
 * stored anyway. Fails only if its bytes cannot be read.
 */
export async function readUploadedPom(
  blobs: BlobStore,
  { sizeBytes, source }: Content,
): Promise<Result<PomFacts | undefined, Refusal>> {
  if (sizeBytes > POM_BYTES_MAX) return ok(undefined)
  const bytes = await readContent(blobs, source)
  if (!bytes.ok) return bytes
  const pom = parsePom(bytes.value)
  return ok(pom.ok ? pom.value : undefined)
}
