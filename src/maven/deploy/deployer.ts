import type { Digest } from '../../base/ids.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { AuditRecorder } from '../../slice/index.ts'
import type { Blocks } from '../blocks/blocks.ts'
import type { Quotas } from '../cleanup/quotas.ts'
import type { FactSource } from '../metadata/facts.ts'
import type { FileKind } from '../model/coordinates.ts'
import { checkFileName } from '../model/file-name.ts'
import { isStoredAsNamed, type LayoutPath, parseLayout } from '../model/layout.ts'
import type { Refusal } from '../model/refusal.ts'
import { checkVersionPolicy, type HostedRepository } from '../repositories/repository.ts'
import { pieces } from '../store/content.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'
import type { Remover } from '../trash/remover.ts'
import type { DownloadCounter } from '../usage/download-counter.ts'
import { ChecksumUpload } from './checksum-upload.ts'
import { FileUpload } from './file-upload.ts'
import { type Content, takeIn } from './intake.ts'
import { MetadataUpload } from './metadata-upload.ts'
import { notConditional, type Precondition } from './precondition.ts'

export type DeployerParts = {
  readonly store: ArtifactStore
  readonly facts: FactSource
  readonly tree: Tree
  readonly blocks: Blocks
  readonly quotas: Quotas
  readonly downloads: Pick<DownloadCounter, 'noteUse'>
  readonly remover: Remover
  /** The largest artifact accepted, in bytes. */
  readonly uploadBytesMax: number
  readonly audit: AuditRecorder
}

export type UploadRequest = {
  readonly repository: HostedRepository
  readonly path: string
  /** Undefined when the client does not know. */
  readonly sizeBytes: number | undefined
  /** The principal's name. */
  readonly publisher: string
  /** The client's address. What a node stores for itself has none, and is not audited. */
  readonly from?: string | undefined
  /** Classifier and extension, if the client names them besides the path. */
  readonly kind?: FileKind
  /** The SHA-256 that the client announces in the request head. */
  readonly sha256?: Digest
  /** The condition on the file that the upload replaces. */
  readonly precondition?: Precondition | undefined
}

/** An upload for which everything is decided that needs no body. */
export interface Upload {
  /** Stores the body; durable when it resolves with ok. Call it at most once. */
  receive(body: AsyncIterable<Uint8Array>): Promise<Result<Stored, Refusal>>
}

export type Stored = {
  /** `unchanged`: the same bytes, or the same fact, were there already. */
  readonly outcome: 'created' | 'replaced' | 'unchanged'
  /** The path under which it can be read. Differs from the request's path for a literal SNAPSHOT upload. */
  readonly path: string
}

/** An upload whose place in the layout is known. */
export type UploadOf<L extends LayoutPath> = UploadRequest & { readonly layout: L }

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

  /** Takes in a body whose path is not known yet. It is invisible until `beginTaken` has stored it. */
  takeIn(body: AsyncIterable<Uint8Array>): Promise<Result<Content, Refusal>> {
    const { store, uploadBytesMax } = this.#parts
    return takeIn(body, store.blobs, { maxBytes: uploadBytesMax })
  }

  /**
   * Decides on such a body as `begin` does, and returns a function that stores the file; call it at most once. A file with a
   * literal SNAPSHOT name goes into the build with this version, unless that build has such a file.
   */
  async beginTaken(
    request: Pick<UploadRequest, 'repository' | 'path' | 'publisher' | 'from' | 'kind'>,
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
