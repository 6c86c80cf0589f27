import { err, ok, type Result } from '../../../base/result.ts'
import { isStoredAsNamed, parseLayout } from '../../model/layout.ts'
import { invalid, type Refusal } from '../../model/refusal.ts'
import { notConditional } from '../../store/precondition.ts'
import type { EarlySums } from '../../store/record.ts'
import { ChecksumUpload } from './checksum-upload.ts'
import { commitFiles } from './commit.ts'
import { checkFileName } from './file-name.ts'
import { FileUpload } from './file-upload.ts'
import { MetadataUpload } from './metadata-upload.ts'
import type { PendingFile } from './pending-file.ts'
import { type Content, receiveBody } from './request-body.ts'
import type { DeployerParts, Stored, Upload, UploadRequest } from './upload.ts'

/** Puts artifacts into hosted repositories. */
export class Deployer {
  readonly #parts: DeployerParts

  constructor(parts: DeployerParts) {
    this.#parts = parts
  }

  /** Refuses whatever can be refused without the body, so that the client need not send it. */
  async begin(request: UploadRequest): Promise<Result<Upload, Refusal>> {
    const layout = parseLayout(request.path)
    const allowed = this.#parts.admission.check(request, layout)
    if (!allowed.ok) return allowed
    if (request.precondition !== undefined && !isStoredAsNamed(layout)) return err(notConditional())
    switch (layout.kind) {
      case 'checksum':
        return ok(new ChecksumUpload(this.#parts, { ...request, layout }))
      case 'metadata':
        return ok(new MetadataUpload(this.#parts, { ...request, layout }))
      case 'other': {
        const named = await checkFileName(this.#parts, request.repository, layout)
        return named.ok ? FileUpload.begin(this.#parts, { ...request, layout }) : named
      }
      case 'artifact':
        return FileUpload.begin(this.#parts, { ...request, layout })
    }
  }

  /**
   * Takes in a body whose path is not known yet. It is invisible until `storeAll` has stored it.
   */
  receiveBody(body: AsyncIterable<Uint8Array>): Promise<Result<Content, Refusal>> {
    const { store, uploadBytesMax } = this.#parts
    return receiveBody(body, store.blobs, { maxBytes: uploadBytesMax })
  }

  /**
   * Stores such bodies as files of one version: none, if a rule refuses one. Files with a literal
   * SNAPSHOT name become one build. What is not stored is released.
   */
  async storeAll(files: readonly ReceivedFile[]): Promise<Result<readonly Stored[], Refusal>> {
    const pending: PendingFile[] = []
    for (const { request, content, checksums, name } of files) {
      const begun = await this.begin({
        ...request,
        sizeBytes: content.sizeBytes,
        sha256: content.sums.sha256,
      })
      if (begun.ok && begun.value instanceof FileUpload) {
        pending.push(begun.value.pending(content, checksums))
        continue
      }
      await Promise.all(files.map((file) => this.#parts.store.release(file.content)))
      return begun.ok
        ? invalid(`${request.path} is made by the server itself.`)
        : err(about(name, begun.error))
    }
    return commitFiles(this.#parts, pending)
  }
}

export type ReceivedFile = {
  readonly request: Pick<UploadRequest, 'repository' | 'path' | 'actor' | 'kind' | 'history'>
  readonly content: Content
  /** What a refusal calls it, such as its field in a form. */
  readonly name?: string
  /** Checksums that came with it, and match. */
  readonly checksums?: EarlySums
}

export function about(name: string | undefined, why: Refusal): Refusal {
  return name === undefined ? why : { ...why, detail: `${name}: ${why.detail}` }
}
