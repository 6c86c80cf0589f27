/** The index entry that records the indexed state of one version. */
import { decodeJson } from '../../base/json.ts'
import type { MapSpace } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import type { ArtifactKey } from '../store/partition-key.ts'
import { streamPages } from '../store/walk.ts'
import { bucketOf, type Term, versionKey } from './index-store.ts'

/**
 * Number of files above which a SNAPSHOT is *long*, and is indexed file by file. Up to this number,
 * one scan of all its files costs about as much as reading the changed files.
 */
export const SHORT_FILES_MAX = 64

export type VersionTotals = {
  readonly fingerprint: string
  readonly files: number
  readonly bytes: number
  readonly updatedMs: number
  /** Set for a long SNAPSHOT: the name of the newest file of each classifier and extension. */
  readonly newest?: readonly string[]
}

export type VersionSummary = VersionTotals & {
  /** Set if a parent or BOM was missing. It may have arrived since. */
  readonly isPartial?: true
}

/**
 * `terms` must be the last field, because `decodeSummary` cuts it off. It omits the checksums of a
 * long SNAPSHOT.
 */
export type VersionEntry = VersionSummary & { readonly terms: readonly Term[] }

/** Decodes an entry without parsing its terms, which are most of its bytes. */
export function decodeSummary(value: Uint8Array): VersionSummary {
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.length)
  const end = bytes.indexOf(',"terms":')
  return end < 0 ? decodeJson(value) : JSON.parse(`${bytes.toString('utf8', 0, end)}}`)
}

export async function readVersionEntry(
  space: MapSpace,
  key: ArtifactKey,
  version: string,
): Promise<Result<VersionEntry | undefined, Refusal>> {
  const stored = await space.get(bucketOf(key.artifactDirectory), versionKey(key, version))
  if (!stored.ok) return err(storeRefusal(stored.error))
  return ok(stored.value && decodeJson<VersionEntry>(stored.value.value))
}

/** Reads the summaries of an artifact's indexed versions, by version. */
export async function readVersionSummaries(
  space: MapSpace,
  key: ArtifactKey,
): Promise<Result<ReadonlyMap<string, VersionSummary>, Refusal>> {
  const summaries = new Map<string, VersionSummary>()
  const prefix = versionKey(key, '')
  for await (const page of streamPages(space, bucketOf(key.artifactDirectory), prefix)) {
    if (!page.ok) return page
    for (const { sortKey, value } of page.value) {
      summaries.set(sortKey.slice(prefix.length), decodeSummary(value))
    }
  }
  return ok(summaries)
}
