import { concat, text, utf8 } from '../../../base/bytes.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { METADATA_BYTES_MAX } from '../../model/metadata/metadata-hint.ts'
import type { Refusal } from '../../model/refusal.ts'
import { interrupted, tooLarge } from './request-body.ts'

/**
 * A version in a list, with the space after it. One that is written in another way stays where it
 * is.
 */
const VERSION = /<version>\s*([^<>&\s]+)\s*<\/version>\s*/g

/**
 * The bytes of an uploaded `maven-metadata.xml` without versions that are already known. There can
 * be any number of those, and a client sends all of them with each deploy. Undefined when the rest
 * is too large.
 */
export async function readMetadataBody(
  body: AsyncIterable<Uint8Array>,
  isNews: (version: string) => boolean,
  maxBytes: number,
): Promise<Result<Uint8Array | undefined, Refusal>> {
  let parts: Uint8Array[] | undefined = []
  let heldBytes = 0
  let size = 0
  try {
    for await (const part of body) {
      size += part.length
      if (size > maxBytes) return err(tooLarge(maxBytes))
      if (parts === undefined) continue
      parts.push(new Uint8Array(part))
      heldBytes += part.length
      if (heldBytes <= METADATA_BYTES_MAX) continue
      const rest = withoutVersions(concat(parts), isNews)
      heldBytes = rest.length
      // Half of it is free again, so the total time is proportional to the body.
      parts = heldBytes > METADATA_BYTES_MAX / 2 ? undefined : [rest]
    }
  } catch (cause) {
    return err(interrupted(cause))
  }
  return ok(parts && withoutVersions(concat(parts), isNews))
}

/** The document may end anywhere: after its last tag nothing is touched. */
function withoutVersions(bytes: Uint8Array, isNews: (version: string) => boolean): Uint8Array {
  const end = bytes.lastIndexOf(END_OF_TAG) + 1
  try {
    const thinned = text(bytes.subarray(0, end)).replace(VERSION, (element, version) =>
      isNews(version) ? element : '',
    )
    return concat([utf8(thinned), bytes.subarray(end)])
  } catch {
    // Another encoding than UTF-8, or no text at all: the parser reports it.
    return bytes
  }
}

const END_OF_TAG = '>'.charCodeAt(0)
