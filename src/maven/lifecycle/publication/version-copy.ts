/** Copies the records of one version to another repository. Large files share their blobs. */
import type { MapOperation } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { parseLayout } from '../../model/layout.ts'
import { type Refusal, storeRefusal } from '../../model/refusal.ts'
import { readRefusal } from '../../store/content.ts'
import type { RecordKey } from '../../store/partition-key.ts'
import { completeKey, encodeMark, type FileRecord } from '../../store/record.ts'
import { recordOperations } from '../../store/record-operations.ts'
import type { ArtifactStore, StoredFile } from '../../store/store.ts'
import { ADMITTED_OPERATIONS_MAX, type AdmittedWrite, type NewFile } from '../../write/admission.ts'

/** A file to copy. `existing` is the file that the destination already has at that path. */
export type CopiedFile = {
  readonly from: RecordKey
  readonly to: RecordKey
  readonly stored: StoredFile
  readonly existing: StoredFile | undefined
}

/** Batch size. A small file takes two operations, and the version's completion mark takes one. */
export const FILES_PER_WRITE = Math.floor((ADMITTED_OPERATIONS_MAX - 1) / 2)

/** One write that copies files of an artifact. It also marks `versionToMark` complete, if given. */
export class CopyWrite implements AdmittedWrite {
  readonly artifactDirectory: string
  readonly files: readonly NewFile[]
  readonly #store: ArtifactStore
  readonly #filesToCopy: readonly CopiedFile[]
  readonly #versionToMark: string | undefined
  /**
   * Prepared records that are not stored yet. Their blob references must be released on failure.
   */
  #unrecorded: readonly FileRecord[] = []

  constructor(
    store: ArtifactStore,
    artifactDirectory: string,
    files: readonly CopiedFile[],
    versionToMark?: string,
  ) {
    this.artifactDirectory = artifactDirectory
    this.files = files
      .filter(({ existing }) => existing === undefined)
      .map(({ to, stored }) => ({ layout: parseLayout(to.path), record: stored.record }))
    this.#store = store
    this.#filesToCopy = files
    this.#versionToMark = versionToMark
  }

  async operations(): Promise<Result<readonly MapOperation[], Refusal>> {
    const timeMs = this.#store.nowMs()
    const copies = await Promise.all(
      this.#filesToCopy.map((file) => prepareCopy(this.#store, file, { timeMs })),
    )
    const prepared = copies.flatMap((copy) => (copy.ok ? copy.value : []))
    this.#unrecorded = prepared.flatMap(({ record }) => record ?? [])
    const operations = prepared.flatMap((copy) => copy.operations)
    if (this.#versionToMark !== undefined) {
      const sortKey = completeKey(this.artifactDirectory, this.#versionToMark)
      operations.push({ kind: 'put', sortKey, value: encodeMark({ timeMs }) })
    }
    const failed = copies.find((copy) => !copy.ok)
    return failed ?? ok(operations)
  }

  onRecorded(): void {
    this.#unrecorded = []
  }

  /**
   * Releases the blob references if the write did not happen. Call it once, after the admission.
   */
  async end(): Promise<void> {
    await Promise.all(this.#unrecorded.map((record) => this.#store.release(record)))
  }
}

type Copy = { readonly operations: readonly MapOperation[]; readonly record?: FileRecord }

/**
 * Prepares the operations that store a file at the destination, with `prefix` before its path. If
 * the destination has the file already, they only check that it is unchanged.
 */
export async function prepareCopy(
  store: ArtifactStore,
  { from, to, stored, existing }: CopiedFile,
  { timeMs, publication }: Pick<FileRecord, 'timeMs' | 'publication'>,
  prefix = '',
): Promise<Result<Copy, Refusal>> {
  if (existing !== undefined) {
    return ok({ operations: [{ kind: 'check', sortKey: to.path, condition: existing.version }] })
  }
  const source = await store.readSource(from, stored)
  if (!source.ok) return source
  let record: FileRecord = {
    ...stored.record,
    timeMs,
    publication,
    redeployed: undefined,
    isRestored: undefined,
    hold: undefined,
  }
  if (source.value.kind === 'blob') {
    const retained = await store.blobs.retain(source.value.digest)
    if (!retained.ok) {
      const { error } = retained
      return err(error.kind === 'missing' ? readRefusal(error) : storeRefusal(error))
    }
    record = { ...record, reference: retained.value.reference }
  }
  const destination = { ...to, path: prefix + to.path }
  return ok({ operations: recordOperations(destination, record, source.value, undefined), record })
}
