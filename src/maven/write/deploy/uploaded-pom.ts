import { POM_BYTES_MAX } from '../../../base/pom-limit.ts'
import type { BlobStore } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { type PomFacts, parsePom } from '../../model/pom.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { decodeXml } from '../../model/xml.ts'
import { readContent } from '../../store/content.ts'
import type { Content } from './request-body.ts'

/** `isProject` is false for the bare POM of a vendor's jar. */
export type UploadedPom = PomFacts & { readonly isProject: boolean }

/** A search is enough, and spares parsing the thousands of dependencies of a BOM. */
const PROJECT_ELEMENT = /<(?:parent|module|subproject|dependency)[\s/>]/

/**
 * Parses an uploaded POM. Returns undefined if it is malformed or too large, because such a POM is
 * stored anyway. Fails only if its bytes cannot be read.
 */
export async function readUploadedPom(
  blobs: BlobStore,
  { sizeBytes, source }: Content,
): Promise<Result<UploadedPom | undefined, Refusal>> {
  if (sizeBytes > POM_BYTES_MAX) return ok(undefined)
  const bytes = await readContent(blobs, source)
  if (!bytes.ok) return bytes
  const pom = parsePom(bytes.value)
  if (!pom.ok) return ok(undefined)
  return ok({ ...pom.value, isProject: PROJECT_ELEMENT.test(decodeXml(bytes.value)) })
}

const ZIP_START = [0x50, 0x4b, 0x03, 0x04]

/** Rejects a jar that was sent in place of a POM, which would make its release unusable forever. */
export async function rejectArchiveAsPom(
  blobs: BlobStore,
  { source }: Content,
): Promise<Result<undefined, Refusal>> {
  const start = await readContent(blobs, source, { start: 0, end: ZIP_START.length })
  if (!start.ok) return start
  if (ZIP_START.some((byte, at) => start.value[at] !== byte)) return ok(undefined)
  return err(refusal('invalid', 'This file is an archive, not a POM. Upload pom.xml to this path.'))
}
