import { concat, text, utf8 } from '../../../base/bytes.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { METADATA_BYTES_MAX } from '../../model/metadata/metadata-hint.ts'
import type { Refusal } from '../../model/refusal.ts'
import type { VersionList } from '../../store/fact-views.ts'
import { interrupted, tooLarge } from './request-body.ts'

/** A `<version>` element with its trailing whitespace. Elements in any other form are kept. */
const VERSION = /<version>\s*([^<>&\s]+)\s*<\/version>\s*/g

type MetadataBody = {
  /** The document. Undefined if it is too large even without the versions that are not new. */
  readonly bytes: Uint8Array | undefined
  /** The new versions, as they were after the last byte had arrived. */
  readonly newVersions: VersionList | undefined
}

/**
 * Reads an uploaded `maven-metadata.xml`, and keeps only the versions that `readNewVersions`
 * returns, or all if it returns undefined. Clients send all versions with each deploy, and their
 * number is unbounded.
 */
export async function readMetadataBody(
  body: AsyncIterable<Uint8Array>,
  readNewVersions: () => Promise<Result<VersionList | undefined, Refusal>>,
  maxBytes: number,
): Promise<Result<MetadataBody, Refusal>> {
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
      const newVersions = await readNewVersions()
      if (!newVersions.ok) return newVersions
      const rest = keepNewVersions(concat(parts), newVersions.value)
      bufferedBytes = rest.length
      // Give up if the buffer is still more than half full. Filtering again after every few bytes
      // would take quadratic time.
      isDiscarding = bufferedBytes > METADATA_BYTES_MAX / 2
      parts = isDiscarding ? [] : [rest]
    }
  } catch (cause) {
    return err(interrupted(cause))
  }
  const newVersions = await readNewVersions()
  if (!newVersions.ok) return newVersions
  const bytes = isDiscarding ? undefined : keepNewVersions(concat(parts), newVersions.value)
  return ok({ bytes, newVersions: newVersions.value })
}

/**
 * Removes the versions that are not new. The document may be incomplete, so bytes after the last
 * tag are kept.
 */
function keepNewVersions(bytes: Uint8Array, newVersions: VersionList | undefined): Uint8Array {
  const isNew = (version: string) => newVersions?.has(version) ?? true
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
