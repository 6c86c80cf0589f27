/** What all kinds of uploads have in common. */
import type { FileHistory } from '../../../api-types/import.ts'
import type { Digest } from '../../../base/ids.ts'
import type { Result } from '../../../base/result.ts'
import type { FileKind } from '../../model/coordinates.ts'
import type { LayoutPath } from '../../model/layout.ts'
import type { Refusal } from '../../model/refusal.ts'
import type { HostedRepository } from '../../repositories/repository.ts'
import type { FactSource } from '../../store/facts.ts'
import type { Precondition } from '../../store/precondition.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Tree } from '../../store/tree.ts'
import type { Admission, AdmissionRequest } from '../admission.ts'
import type { Actor, WayIn } from '../entry-points.ts'
import type { Remover } from '../trash/remover.ts'

export type DeployerParts = {
  readonly store: ArtifactStore
  readonly facts: FactSource
  readonly tree: Tree
  readonly admission: Admission
  readonly remover: Remover
  /** The largest artifact accepted, in bytes. */
  readonly uploadBytesMax: number
}

export type UploadRequest = {
  readonly repository: HostedRepository
  readonly path: string
  /** Undefined when the client does not know. */
  readonly sizeBytes: number | undefined
  readonly actor: Actor<WayIn>
  /** What writes the record of the file, if not the store itself. */
  readonly writer?: AdmissionRequest['writer']
  /** What another server has recorded of the file. Only a file that is new here keeps it. */
  readonly history?: FileHistory | undefined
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
  /**
   * The path under which it can be read. Differs from the request's path for a literal SNAPSHOT
   * upload.
   */
  readonly path: string
}

/** An upload whose place in the layout is known. */
export type UploadOf<L extends LayoutPath> = UploadRequest & { readonly layout: L }
