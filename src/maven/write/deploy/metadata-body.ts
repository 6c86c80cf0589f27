import { concat, text, utf8 } from '../../../base/bytes.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { METADATA_BYTES_MAX } from '../../model/metadata/metadata-hint.ts'
import type { Refusal } from '../../model/refusal.ts'
import { interrupted, tooLarge } from './request-body.ts'

/** A `<version>` element with its trailing whitespace. Elements in any other form are kept. */
const VERSION = /<version>\s*([^<>&\s]+)\s*<\/version>\s*/g

/**
 * Reads an uploaded `maven-metadata.xml`, and drops the versions for which `isNew` is false.
 * Clients send all versions with each deploy, and their number is unbounded. Returns undefined if
 * the rest is still too large.
 */
export async function readMetadataBody(
  body: AsyncIterable<Uint8Array>,
  isNew: (version: string) => boolean,
  maxBytes: number,
): Promise<Result<Uint8Array | undefined, Refusal>> {
  let parts: Uint8Array[] = []
  let isDiscarding = false
  let bufferedBytes = 0
  let receivedBytes = 0
  try {
    for await (const part of body) {
      receivedBytes += part.length
      if (receivedBytes > maxBytes) return err(tooLarge(maxBytes))
      if (isDiscarding) continue
      parts.push(new Uint8Array(part))
      bufferedBytes += part.length
      if (bufferedBytes <= METADATA_BYTES_MAX) continue
      const rest = keepNewVersions(concat(parts), isNew)
      bufferedBytes = rest.length
      // Give up if the buffer is still more than half full. Filtering again after every few bytes
      // would take quadratic time.
      isDiscarding = bufferedBytes > METADATA_BYTES_MAX / 2
      parts = isDiscarding ? [] : [rest]
    }
  } catch (cause) {
    return err(interrupted(cause))
  }
  return ok(isDiscarding ? undefined : keepNewVersions(concat(parts), isNew))
}

/**
 * Removes the versions that are not new. The document may be incomplete, so bytes after the last
 * tag are kept.
 */
function keepNewVersions(bytes: Uint8Array, isNew: (version: string) => boolean): Uint8Array {
  const end = bytes.lastIndexOf(END_OF_TAG) + 1
  try {
    const filtered = text(bytes.subarray(0, end)).replace(VERSION, (element, version) =>
      isNew(version) ? element : '',
    )
    return concat([utf8(filtered), bytes.subarray(end)])
  } catch {
    // The bytes are not UTF-8, so they are passed to the XML parser unchanged.
    return bytes
  }
}

const END_OF_TAG = '>'.charCodeAt(0)
