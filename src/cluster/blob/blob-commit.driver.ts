/**
 * Commits a received upload as a blob:
 *
 * 1. The chunks become durable on a majority of their replicas. Their references are written
 *    concurrently.
 * 2. The replicas confirm that they still have the chunks. A sweep checks a chunk's references
 *    before removing it, and skips chunks that are confirmed meanwhile. So either the sweep sees
 *    the reference, or the upload sees that the chunk is missing.
 * 3. The manifest is written, which makes the blob visible.
 */
import type { BlobReference } from '../../base/ids.ts'
import type { Blob } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { hasMetConflict } from '../../base/retry-on-conflict.ts'
import type { BlobUpload } from './blob-upload.driver.ts'
import { type ChunkEntry, distinctEntries } from './manifest.ts'
import { type ManifestRefusal, type Manifests, retryOnContention } from './manifests.driver.ts'
import { type ChunkIndex, newGeneration } from './references/chunk-index.driver.ts'

export type BlobCommit = {
  readonly manifests: Manifests
  readonly index: ChunkIndex | undefined
  readonly upload: BlobUpload
  readonly blob: Blob
  readonly pages: readonly Uint8Array[]
  readonly reference: BlobReference
  readonly hasObjectStore: boolean
}

/**
 * The result of one commit attempt. False means that the commit must be retried: a blob with the
 * same content was deleted concurrently, or the attempt took so long that its chunk references were
 * removed.
 */
type Attempt = Promise<Result<boolean, ManifestRefusal>>

/**
 * Commits the upload. After `outcome-unknown` the manifest may exist. After any other error the
 * upload can be discarded.
 */
export async function commitBlob(commit: BlobCommit): Promise<Result<void, ManifestRefusal>> {
  const { manifests, index, blob, pages } = commit
  const chunks = distinctEntries(pages)
  let undecided: ManifestRefusal | undefined
  const result = await retryOnContention(async (conflicts) => {
    let committed: Awaited<Attempt>
    if (index === undefined || chunks.length === 0) {
      committed = await storeUnindexed(commit)
    } else if (conflicts === 0 && (await manifests.seemsIndexed(blob.digest))) {
      committed = await storeExisting(commit)
    } else {
      committed = await storeIndexed(commit, index, chunks)
    }
    if (committed.ok) return committed.value ? ok(undefined) : 'conflict'
    if (!hasMetConflict(committed.error)) return committed
    // The attempt may still write its manifest, so its chunk references stay until the scrub fences
    // its generation.
    undecided = committed.error
    return 'conflict'
  })
  return result.ok ? result : err(undecided ?? result.error)
}

async function storeIndexed(
  commit: BlobCommit,
  index: ChunkIndex,
  chunks: readonly ChunkEntry[],
): Attempt {
  const { manifests, upload, pages, reference } = commit
  const { digest } = commit.blob
  const generation = newGeneration()
  const referenceSet = { blob: digest, generation, chunks }
  const [published, added] = await Promise.all([upload.publish(), index.add(referenceSet)])
  const abort = (error: ManifestRefusal) => {
    // Not awaited: without a quorum, waiting would double the time until the error is returned.
    if (error.kind !== 'outcome-unknown') index.remove(referenceSet).catch(() => {})
    return err(error)
  }
  if (!published.ok) return abort(published.error)
  if (!added.ok) return abort(added.error)
  const confirmed = await upload.confirm(added.value)
  if (!confirmed.ok) return abort(confirmed.error)
  const created = await manifests.create(digest, { pages, generation }, reference)
  if (!created.ok) return abort(created.error)
  if (created.value) return created

  // The manifest already exists, or this generation was fenced because the attempt took too long.
  // Share the existing blob, if any.
  const forced = await forceNewOffload(commit)
  const attached = await index.attach(referenceSet)
  if (!forced.ok) return forced
  return attached.ok ? manifests.retain(digest, [reference]) : attached
}

/**
 * Commits a blob that already has chunk references. The chunks are stored anyway, which repairs
 * damaged copies.
 */
async function storeExisting(commit: BlobCommit): Attempt {
  const { manifests, upload, blob, reference } = commit
  const published = await upload.publish()
  if (!published.ok) return published
  const forced = await forceNewOffload(commit)
  if (!forced.ok) return forced
  const confirmed = await upload.confirm(new Map())
  return confirmed.ok ? manifests.retain(blob.digest, [reference]) : confirmed
}

/**
 * Keeps the upload's chunks on disk until they are offloaded again, because the objects of the
 * existing blob may have been lost without being noticed.
 */
async function forceNewOffload({
  index,
  blob,
  pages,
  hasObjectStore,
}: BlobCommit): Promise<Result<void, ManifestRefusal>> {
  if (!hasObjectStore || index === undefined) return ok(undefined)
  return index.clearOffloaded(blob.digest, distinctEntries(pages))
}

async function storeUnindexed({ manifests, upload, blob, pages, reference }: BlobCommit): Attempt {
  const published = await upload.publish()
  if (!published.ok) return published
  const created = await manifests.create(blob.digest, { pages, generation: undefined }, reference)
  const alreadyExists = created.ok && !created.value
  return alreadyExists ? manifests.retain(blob.digest, [reference]) : created
}
