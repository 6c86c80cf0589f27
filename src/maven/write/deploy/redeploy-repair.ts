/** Deploying the same bytes again repairs a file that is damaged on all disks. */
import { err, ok, type Result } from '../../../base/result.ts'
import { type Refusal, storeRefusal } from '../../model/refusal.ts'
import type { RecordKey } from '../../store/partition-key.ts'
import { bodyKey, encodeRecord } from '../../store/record.ts'
import type { ArtifactStore, StoredFile } from '../../store/store.ts'
import type { Content } from './request-body.ts'

/** Whether the file's whole blob is gone. Ask before the upload, which creates it again. */
export async function isBlobLost({ blobs }: ArtifactStore, file: StoredFile): Promise<boolean> {
  if (file.record.inline) return false
  const found = await blobs.stat(file.record.sums.sha256)
  return !found.ok && found.error.kind === 'missing'
}

/** Whether the record has lost its bytes, so that a deploy of the same would repair it. */
export async function isBodyLost(
  store: ArtifactStore,
  key: RecordKey,
  file: StoredFile,
): Promise<boolean> {
  return file.record.inline ? !(await hasBody(store, key, file)) : isBlobLost(store, file)
}

/**
 * Writes a small file's bytes again if they cannot be read. Large ones are stored by the upload.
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

/** The map rejects the read of a damaged value. */
async function hasBody(store: ArtifactStore, key: RecordKey, file: StoredFile): Promise<boolean> {
  const source = await store.sourceOf(key, file).catch(() => undefined)
  return source?.ok === true
}
