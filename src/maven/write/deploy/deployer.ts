import { err, ok, type Result } from '../../../base/result.ts'
import { isStoredAsNamed, parseLayout } from '../../model/layout.ts'
import type { Refusal } from '../../model/refusal.ts'
import { checkVersionPolicy } from '../../repositories/repository.ts'
import { pieces } from '../../store/content.ts'
import { notConditional } from '../../store/precondition.ts'
import { ChecksumUpload } from './checksum-upload.ts'
import { checkFileName } from './file-name.ts'
import { FileUpload } from './file-upload.ts'
import { MetadataUpload } from './metadata-upload.ts'
import { type Content, receiveBody } from './request-body.ts'
import type { DeployerParts, Stored, Upload, UploadRequest } from './upload.ts'

/** Puts artifacts into hosted repositories, one upload at a time. */
export class Deployer {
  readonly #parts: DeployerParts

  constructor(parts: DeployerParts) {
    this.#parts = parts
  }

  /** Refuses whatever can be refused without the body, so that the client need not send it. */
  async begin(request: UploadRequest): Promise<Result<Upload, Refusal>> {
    const layout = parseLayout(request.path)
    const allowed = checkVersionPolicy(request.repository, layout)
    if (!allowed.ok) return allowed
    const blocked = this.#parts.blocks.check(layout)
    if (blocked !== undefined) return err(blocked)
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
   * Takes in a body whose path is not known yet. It is invisible until `beginTaken` has stored it.
   */
  receiveBody(body: AsyncIterable<Uint8Array>): Promise<Result<Content, Refusal>> {
    const { store, uploadBytesMax } = this.#parts
    return receiveBody(body, store.blobs, { maxBytes: uploadBytesMax })
  }

  /**
   * Decides on such a body as `begin` does, and returns a function that stores the file; call it at
   * most once. A file with a literal SNAPSHOT name goes into the build with this version, unless
   * that build has such a file.
   */
  async beginTaken(
    request: Pick<UploadRequest, 'repository' | 'path' | 'publisher' | 'from' | 'kind' | 'history'>,
    content: Content,
  ): Promise<Result<(build?: string) => Promise<Result<Stored, Refusal>>, Refusal>> {
    const { sizeBytes, sums, source } = content
    const begun = await this.begin({ ...request, sizeBytes, sha256: sums.sha256 })
    if (!begun.ok) return begun
    const upload = begun.value
    if (upload instanceof FileUpload) return ok((build) => upload.commit(content, build))
    const { store } = this.#parts
    return ok(async () => {
      const stored = await upload.receive(pieces(store.blobs, source))
      await store.release(content)
      return stored
    })
  }
}
