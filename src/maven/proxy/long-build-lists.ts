/**
 * Shortens the metadata of a SNAPSHOT with many builds before it is stored, so that the full list
 * is parsed only once.
 */
import type { BlobStore } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { LayoutPath } from '../model/layout.ts'
import { BuildListParser } from '../model/metadata/build-list-parser.ts'
import { renderMetadata } from '../model/metadata/metadata-xml.ts'
import { forEachPiece, type Source } from '../store/content.ts'
import type { Fault } from './upstream.ts'

/** Size limit: about 30,000 builds at GitHub Packages, with sources, Javadoc and all checksums. */
export const BUILD_LIST_BYTES_MAX = 128 * 1_024 * 1_024

/** A list up to this size is within the limits of `parseMetadataHint`, and is stored unchanged. */
export const SHORT_BUILD_LIST_BYTES_MAX = 256 * 1_024

/** Bytes parsed per step. One step blocks other requests for about 10 ms. */
const STEP_BYTES = 128 * 1_024

/** Reports whether the path is the metadata of a SNAPSHOT version, which lists its builds. */
export function isBuildList(layout: LayoutPath): boolean {
  return layout.kind === 'metadata' && layout.level.kind === 'version'
}

export async function shortenBuildList(
  blobs: BlobStore,
  source: Source,
  sleep: (ms: number) => Promise<void>,
): Promise<Result<Uint8Array, Fault>> {
  const parser = new BuildListParser()
  const read = await forEachPiece(blobs, source, async (piece) => {
    for (let start = 0; start < piece.length; start += STEP_BYTES) {
      parser.write(piece.subarray(start, start + STEP_BYTES))
      await sleep(0)
    }
  })
  if (!read.ok) return err({ by: 'us', refusal: read.error })
  const parsed = parser.end()
  if (parsed.ok) return ok(renderMetadata(parsed.value))
  return err({ by: 'file', reason: `the received file is not valid metadata: ${parsed.error}` })
}
