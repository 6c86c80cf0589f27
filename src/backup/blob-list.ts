/** Decodes the entries of a `blobs` section into a list of blobs. */

import * as z from 'zod'
import { isDisposable } from '../base/disposable-reference.ts'
import { type BlobReference, type Digest, isDigest } from '../base/ids.ts'
import { parseJson } from '../base/json.ts'
import { Sha256 } from './contents.ts'
import { byPartitionKey, type Entry } from './page.ts'

/** Maximum size of a chunk in a backup. */
export const CHUNK_BYTES_MAX = 4 * 1_024 * 1_024

export type Chunk = { readonly digest: Digest; readonly start: number; readonly sizeBytes: number }

export type ListedBlob = {
  readonly digest: Digest
  readonly sizeBytes: number
  readonly chunks: readonly Chunk[]
  /** Empty for a blob that is never deleted. */
  readonly references: readonly BlobReference[]
}

export const Reference = z.custom<BlobReference>(
  (input) => typeof input === 'string' && /^[0-9a-f]{32}$/.test(input),
)

const Description = z.object({
  chunks: z.array(z.tuple([Sha256, z.int().min(0).max(CHUNK_BYTES_MAX)])).default([]),
  references: z.array(Reference).default([]),
})

const decoder = new TextDecoder('utf-8')

/**
 * Returns the blobs that the entries describe, except blobs that only build caches use. Returns
 * undefined if an entry is not a valid blob description.
 */
export function listBlobs(entries: readonly Entry[]): ListedBlob[] | undefined {
  const blobs = byPartitionKey(entries).map(parseBlob)
  if (!blobs.every((blob) => blob !== undefined)) return undefined
  return blobs.flatMap(withoutDisposableReferences)
}

/** Removes the references of build caches. Returns no blob if it had only such references. */
function withoutDisposableReferences(blob: ListedBlob): ListedBlob[] {
  const references = blob.references.filter((reference) => !isDisposable(reference))
  const areAllDisposable = references.length === 0 && blob.references.length > 0
  return areAllDisposable ? [] : [{ ...blob, references }]
}

function parseBlob(entries: readonly Entry[]): ListedBlob | undefined {
  const digest = entries[0]?.partitionKey ?? ''
  if (!isDigest(digest)) return undefined
  const chunks: Chunk[] = []
  const references: BlobReference[] = []
  let start = 0
  for (const { value } of entries.toSorted((a, b) => (a.sortKey < b.sortKey ? -1 : 1))) {
    const description = Description.safeParse(parseJson(decoder.decode(value))).data
    if (description === undefined) return undefined
    references.push(...description.references)
    for (const [chunk, sizeBytes] of description.chunks) {
      chunks.push({ digest: chunk, start, sizeBytes })
      start += sizeBytes
    }
  }
  return { digest, sizeBytes: start, chunks, references }
}
