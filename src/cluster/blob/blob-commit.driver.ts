/**
 * Makes a received upload a blob:
 *
 * 1. Its chunks become durable on a majority of their replicas, and meanwhile get their references.
 * 2. The replicas confirm that they still have the chunks. A sweep asks for a chunk's references
 *    before it removes it, and spares what is confirmed meanwhile, so one sees the other.
 * 3. The manifest is written, which makes the blob visible.
 */
import type { BlobReference } from '../../base/ids.ts'
import type { Blob } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { BlobUpload } from './blob-upload.driver.ts'
import { type ChunkEntry, distinctEntries } from './manifest.ts'
import { type ManifestRefusal, type Manifests, retryOnSharing } from './manifests.driver.ts'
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

/** False: a blob with the same bytes was stored or deleted meanwhile, so try again. */
type Attempt = Promise<Result<boolean, ManifestRefusal>>

/**
 * After `outcome-unknown` the manifest may exist; after other refusals nothing needs the upload.
 */
export async function commitBlob(commit: BlobCommit): Promise<Result<void, ManifestRefusal>> {
  const { manifests, index, blob, pages } = commit
  const chunks = distinctEntries(pages)
  return retryOnSharing(async (conflicts) => {
    let isDone: Awaited<Attempt>
    if (index === undefined || chunks.length === 0) isDone = await storeUnindexed(commit)
    else if (!index.isEnabled) isDone = await storeDuringUpgrade(commit, index)
    else if (conflicts === 0 && manifests.seemsIndexed(blob.digest))
      isDone = await storeAgain(commit)
    else isDone = await storeIndexed(commit, index, chunks)
    if (!isDone.ok) return isDone
    return isDone.value ? ok(undefined) : 'conflict'
  })
}

async function storeIndexed(
  commit: BlobCommit,
  index: ChunkIndex,
  chunks: readonly ChunkEntry[],
): Attempt {
  const { manifests, upload, pages, reference } = commit
  const { digest } = commit.blob
  const generation = newGeneration()
  const set = { blob: digest, generation, chunks }
  const [published, added] = await Promise.all([upload.publish(), index.add(set)])
  const confirmed = !published.ok ? published : added.ok ? await upload.confirm(added.value) : added
  const created = confirmed.ok
    ? await manifests.create(digest, { pages, generation }, reference)
    : confirmed
  if (!created.ok) {
    // Not awaited: without a quorum that would double the time until the refusal.
    if (created.error.kind !== 'outcome-unknown') index.remove(set).catch(() => {})
    return created
  }
  if (created.value) return created
  const renewed = await renewObjects(commit)
  const attached = await index.attach(set)
  if (!renewed.ok) return renewed
  return attached.ok ? manifests.retain(digest, [reference]) : attached
}

/** The blob has its references. Its chunks are stored anyway, which repairs damaged ones. */
async function storeAgain(commit: BlobCommit): Attempt {
  const { manifests, upload, blob, reference } = commit
  const published = await upload.publish()
  const renewed = published.ok ? await renewObjects(commit) : published
  const confirmed = renewed.ok ? await upload.confirm(new Map()) : renewed
  return confirmed.ok ? manifests.retain(blob.digest, [reference]) : confirmed
}

/**
 * The objects of an existing blob may be lost without anybody knowing yet. So this upload's chunks
 * stay on the disks until they have been offloaded themselves.
 */
async function renewObjects({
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
  return created.ok && !created.value ? manifests.retain(blob.digest, [reference]) : created
}

/**
 * Some member knows no references yet. If that still holds after the manifest is written, the
 * backfill begins later and finds it. Otherwise the backfill may have passed it by.
 */
async function storeDuringUpgrade(commit: BlobCommit, index: ChunkIndex): Attempt {
  const stored = await storeUnindexed(commit)
  if (!stored.ok || !stored.value) return stored
  const isEnabled = await index.isEnabledNow()
  if (isEnabled === false) return stored
  const ensured = isEnabled ? await index.ensure(commit.blob.digest) : undefined
  if (ensured?.ok && (await commit.upload.confirm(ensured.value)).ok) return stored
  return err({ kind: 'outcome-unknown', reason: 'could not store chunk references' })
}
