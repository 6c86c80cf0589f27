import type { Digest } from '../../../base/ids.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import type { ArtifactPath, OtherPath } from '../../model/layout.ts'
import type { Refusal } from '../../model/refusal.ts'
import { isStage } from '../../repositories/repository.ts'
import { recordKeyOf } from '../../store/partition-key.ts'
import { type EarlySums, isQuarantined } from '../../store/record.ts'
import type { StoredFile } from '../../store/store.ts'
import { commitFiles } from './commit.ts'
import { PendingFile, readFileWithPrecondition } from './pending-file.ts'
import { isBlobLost, restoreBody } from './redeploy-repair.ts'
import { checkReplacement } from './replacement.ts'
import { type Content, receiveBody, tooLarge } from './request-body.ts'
import type { DeployerParts, Stored, Upload, UploadOf } from './upload.ts'
import { withActivity } from './upload-activity.ts'

/** The upload of an artifact's file, or of a file outside the layout. */
export class FileUpload implements Upload {
  readonly #parts: DeployerParts
  readonly #request: UploadOf<ArtifactPath | OtherPath>
  /**
   * The file at the path when the upload began. The conditional write detects if it has changed.
   */
  readonly #before: StoredFile | undefined
  /**
   * Reason why `#before` cannot be replaced. If it is set, the upload must have identical bytes.
   */
  readonly #replaceRefusal: Refusal | undefined

  private constructor(
    parts: DeployerParts,
    request: UploadOf<ArtifactPath | OtherPath>,
    before: StoredFile | undefined,
    refusal?: Refusal,
  ) {
    this.#parts = parts
    this.#request = request
    this.#before = before
    this.#replaceRefusal = refusal
  }

  /**
   * Begins the upload. If the existing file cannot be replaced, the upload is rejected here when
   * its announced size or SHA-256 differs. Otherwise its bytes are compared once they have arrived.
   */
  static async begin(
    parts: DeployerParts,
    request: UploadOf<ArtifactPath | OtherPath>,
  ): Promise<Result<Upload, Refusal>> {
    if (request.sizeBytes !== undefined && request.sizeBytes > parts.uploadBytesMax) {
      return err(tooLarge(parts.uploadBytesMax))
    }
    const found = await readFileWithPrecondition(parts.store, request, request.path)
    if (!found.ok) return found
    const existing = found.value?.record
    if (existing === undefined) {
      const fits = await parts.admission.checkQuota(request.repository, request.sizeBytes ?? 0)
      return fits.ok ? ok(new FileUpload(parts, request, undefined)) : fits
    }
    const allowed = await checkReplacement(parts, request, existing)
    if (allowed.ok) return ok(new FileUpload(parts, request, found.value))
    const { sizeBytes, sha256 } = request
    if (allowed.error.kind !== 'exists' || isQuarantined(existing)) return allowed
    const hasOtherSize = sizeBytes !== undefined && sizeBytes !== existing.sizeBytes
    const hasOtherDigest = sha256 !== undefined && sha256 !== existing.sums.sha256
    if (hasOtherSize || hasOtherDigest) return allowed
    return ok(new FileUpload(parts, request, found.value, allowed.error))
  }

  async receive(body: AsyncIterable<Uint8Array>): Promise<Result<Stored, Refusal>> {
    const { store, uploadBytesMax } = this.#parts
    const { sizeBytes, repository, layout, mayBeBuild } = this.#request
    const before = this.#before
    const wasLost = before !== undefined && (await isBlobLost(store, before))
    const requiredBytes = this.#replaceRefusal === undefined ? undefined : before?.record.sizeBytes
    const pieces = withActivity(this.#parts, this.#request, before?.record, body)
    const content = await receiveBody(pieces, store.blobs, {
      maxBytes: requiredBytes ?? uploadBytesMax,
      // A build uploads the `.md5` next, which would otherwise have to read the file again.
      needsMd5: mayBeBuild === true && layout.kind === 'artifact',
      ...(sizeBytes === undefined ? {} : { sizeBytes }),
    })
    if (!content.ok) {
      // A body that is larger than an irreplaceable file cannot be identical to it.
      const isTooLarge = content.error.kind === 'too-large'
      if (isTooLarge && this.#replaceRefusal !== undefined) return err(this.#replaceRefusal)
      return content
    }
    const file = this.createPendingFile(content.value)
    const digest = content.value.sums.sha256
    if (before?.record.sums.sha256 === digest) {
      // If the blob was lost, only this upload's reference keeps the restored blob alive.
      file.keepsBlob = wasLost
      const restored = await restoreBody(
        store,
        recordKeyOf(repository.name, layout),
        before,
        content.value,
      )
      if (!restored.ok) return restored
    }
    if (this.#replaceRefusal !== undefined) {
      await file.releaseUnlessRecorded()
      const accepted = await this.#acceptIfIdentical(digest, this.#replaceRefusal)
      const allowed = accepted.ok ? file.checkUnchanged() : accepted
      return allowed.ok ? accepted : allowed
    }
    const stored = await commitFiles(this.#parts, [file])
    if (!stored.ok) return stored
    if (before !== undefined && isStage(repository)) {
      const recorded = await this.#recordRedeploy(before)
      if (!recorded.ok) return recorded
    }
    return ok(stored.value[0] as Stored)
  }

  /**
   * Counts a repeated upload, so that the stage checks can detect leftovers of an earlier build.
   */
  #recordRedeploy({ record: { redeployed, sums } }: StoredFile): Promise<Result<void, Refusal>> {
    const { store } = this.#parts
    const { repository, layout } = this.#request
    const count = (redeployed?.count ?? 0) + 1
    return store.changeFile(recordKeyOf(repository.name, layout), (record) => {
      const isChanged = redeployed?.isChanged || record.sums.sha256 !== sums.sha256
      return { ...record, redeployed: { count, timeMs: store.nowMs(), isChanged } }
    })
  }

  async #acceptIfIdentical(digest: Digest, rejection: Refusal): Promise<Result<Stored, Refusal>> {
    const found = await readFileWithPrecondition(
      this.#parts.store,
      this.#request,
      this.#request.path,
    )
    if (!found.ok) return found
    if (found.value?.record.sums.sha256 !== digest) return err(rejection)
    return ok({ outcome: 'unchanged', path: this.#request.path })
  }

  createPendingFile(content: Content, checksums?: EarlySums): PendingFile {
    return new PendingFile(this.#parts, {
      request: this.#request,
      before: this.#before,
      content,
      checksums,
    })
  }
}
