/** Repairs a file that is damaged on all disks when the same bytes are deployed again. */
import { err, ok, type Result } from '../../../base/result.ts'
import { type Refusal, storeRefusal } from '../../model/refusal.ts'
import type { RecordKey } from '../../store/partition-key.ts'
import { bodyKey, encodeRecord } from '../../store/record.ts'
import type { ArtifactStore, StoredFile } from '../../store/store.ts'
import type { Content } from './request-body.ts'

/**
 * Reports whether the file's whole blob is missing. Call it before the upload recreates the blob.
 */
export async function isBlobLost({ blobs }: ArtifactStore, file: StoredFile): Promise<boolean> {
  if (file.record.inline) return false
  const found = await blobs.stat(file.record.sums.sha256)
  return !found.ok && found.error.kind === 'missing'
}

/**
 * Reports whether deploying the record's bytes again may repair the file. Any failed read of a small
 * file counts, because damage on another node looks the same, and a needless deploy is harmless.
 */
export async function mayNeedRepair(
  store: ArtifactStore,
  key: RecordKey,
  file: StoredFile,
): Promise<boolean> {
  if (!file.record.inline) return isBlobLost(store, file)
  return !(await hasBody(store, key, file))
}

/**
 * Rewrites a small file's bytes if they are unreadable. A large file is repaired by the upload
 * itself.
 */
export async function restoreBody(
  store: ArtifactStore,
  key: RecordKey,
  file: StoredFile,
  { source }: Content,
): Promise<Result<void, Refusal>> {
  if (source.kind !== 'inline' || (await hasBody(store, key, file))) return ok(undefined)
  const written = await store.write(store.artifacts, key.partitionKey, [
    { kind: 'put', sortKey: key.path, value: encodeRecord(file.record), condition: file.version },
    { kind: 'put', sortKey: bodyKey(key.path), value: source.bytes },
  ])
  if (written.ok || written.error.kind === 'conflict') return ok(undefined)
  return err(storeRefusal(written.error))
}

/**
 * Reports whether a small file's bytes are readable. The map throws when it reads a damaged value.
 */
async function hasBody(store: ArtifactStore, key: RecordKey, file: StoredFile): Promise<boolean> {
  const source = await store.readSource(key, file).catch(() => undefined)
  return source?.ok === true
}
