/** Copies the records of one version to another repository. Large files share their bytes. */
import { type MapOperation, OPERATIONS_MAX } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { type Refusal, storeRefusal } from '../../model/refusal.ts'
import { readRefusal } from '../../store/content.ts'
import type { RecordKey } from '../../store/partition-key.ts'
import { completeKey, encodeMark, type FileRecord } from '../../store/record.ts'
import type { ArtifactStore, StoredFile } from '../../store/store.ts'
import { recordOperations } from '../../write/deploy/file-upload.ts'

/** A file of the version, and the same file at the destination if it is there already. */
export type PromotedFile = {
  readonly from: RecordKey
  readonly to: RecordKey
  readonly stored: StoredFile
  readonly existing: StoredFile | undefined
}

/** A small file takes two operations, and the version's mark one. */
export const FILES_PER_WRITE = Math.floor((OPERATIONS_MAX - 1) / 2)

/**
 * Adds files of one partition key in one write; with `mark`, the version becomes final in it.
 * Resolves with false, and changes nothing, if another write to one of them came first.
 */
export async function copyFiles(
  store: ArtifactStore,
  files: readonly PromotedFile[],
  mark?: { readonly artifactDirectory: string; readonly version: string },
): Promise<Result<boolean, Refusal>> {
  const [first] = files
  if (first === undefined) return ok(true)
  const timeMs = store.nowMs()
  const copies = await Promise.all(files.map((file) => prepareCopy(store, file, timeMs)))
  const prepared = copies.flatMap((copy) => (copy.ok ? copy.value : []))
  const release = () => Promise.all(prepared.map(({ record }) => record && store.release(record)))
  const failed = copies.find((copy) => !copy.ok)
  if (failed !== undefined) {
    await release()
    return failed
  }
  const operations = prepared.flatMap((copy) => copy.operations)
  if (mark !== undefined) {
    const sortKey = completeKey(mark.artifactDirectory, mark.version)
    operations.push({ kind: 'put', sortKey, value: encodeMark({ timeMs }) })
  }
  const written = await store.write(store.artifacts, first.to.partitionKey, operations)
  if (written.ok) return ok(true)
  // After an unknown outcome the records may refer to the blobs.
  if (written.error.kind !== 'outcome-unknown') await release()
  return written.error.kind === 'conflict' ? ok(false) : err(storeRefusal(written.error))
}

type Copy = { readonly operations: readonly MapOperation[]; readonly record?: FileRecord }

async function prepareCopy(
  store: ArtifactStore,
  { from, to, stored, existing }: PromotedFile,
  timeMs: number,
): Promise<Result<Copy, Refusal>> {
  if (existing !== undefined) {
    return ok({ operations: [{ kind: 'check', sortKey: to.path, condition: existing.version }] })
  }
  const source = await store.sourceOf(from, stored)
  if (!source.ok) return source
  let record: FileRecord = { ...stored.record, timeMs }
  if (source.value.kind === 'blob') {
    const retained = await store.blobs.retain(source.value.digest)
    if (!retained.ok) {
      const { error } = retained
      return err(error.kind === 'missing' ? readRefusal(error) : storeRefusal(error))
    }
    record = { ...record, reference: retained.value.reference }
  }
  return ok({ operations: recordOperations(to, record, source.value, undefined), record })
}
