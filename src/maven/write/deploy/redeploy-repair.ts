/** Repairs a file that is damaged on all disks when the same bytes are deployed again. */
import { isDamage } from '../../../base/fault.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { isSameVersion } from '../../../base/write-version.ts'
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
 * Reports whether the record's bytes are lost, so that deploying them again would repair the file.
 */
export async function isBodyLost(
  store: ArtifactStore,
  key: RecordKey,
  file: StoredFile,
): Promise<Result<boolean, Refusal>> {
  if (!file.record.inline) return ok(await isBlobLost(store, file))
  if (store.localBody(key, file) !== undefined) return ok(false)
  try {
    const body = await store.artifacts.get(key.partitionKey, bodyKey(key.path))
    if (!body.ok) return err(storeRefusal(body.error))
    if (body.value !== undefined) return ok(false)
  } catch (error) {
    if (isDamage(error)) return ok(true)
    throw error
  }
  // A concurrent write may have removed the body together with the record.
  const current = await store.file(key)
  if (!current.ok) return current
  return ok(current.value !== undefined && isSameVersion(current.value.version, file.version))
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
  if (source.kind !== 'inline') return ok(undefined)
  const isLost = await isBodyLost(store, key, file)
  // Damage on another node appears here as a failed read. Rewriting intact bytes is harmless.
  if (isLost.ok && !isLost.value) return ok(undefined)
  const written = await store.write(store.artifacts, key.partitionKey, [
    { kind: 'put', sortKey: key.path, value: encodeRecord(file.record), condition: file.version },
    { kind: 'put', sortKey: bodyKey(key.path), value: source.bytes },
  ])
  if (written.ok || written.error.kind === 'conflict') return ok(undefined)
  return err(storeRefusal(written.error))
}
