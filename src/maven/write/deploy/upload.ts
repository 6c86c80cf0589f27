/** Types that all kinds of uploads share. */
import type { FileHistory } from '../../../api-types/import.ts'
import type { Digest } from '../../../base/ids.ts'
import type { Result } from '../../../base/result.ts'
import type { FileKind } from '../../model/coordinates.ts'
import type { LayoutPath } from '../../model/layout.ts'
import type { Refusal } from '../../model/refusal.ts'
import type { RecentFiles } from '../../policy/usage/recent-files.ts'
import type { HostedRepository } from '../../repositories/repository.ts'
import type { FactSource } from '../../store/facts.ts'
import type { Precondition } from '../../store/precondition.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Tree } from '../../store/tree.ts'
import type { Admission, AdmissionRequest } from '../admission.ts'
import type { Actor, AdmissionEntryPoint } from '../entry-points.ts'

export type DeployerParts = {
  readonly store: ArtifactStore
  readonly facts: FactSource
  readonly tree: Tree
  readonly admission: Admission
  readonly recentFiles: RecentFiles
  readonly sleep: (ms: number) => Promise<void>
  /** The largest artifact accepted, in bytes. */
  readonly uploadBytesMax: number
}

export type UploadRequest = {
  readonly repository: HostedRepository
  readonly path: string
  /** Announced size. Undefined if the client did not send one. */
  readonly sizeBytes: number | undefined
  readonly actor: Actor<AdmissionEntryPoint>
  /** Writer for the file's record. Defaults to the store. */
  readonly writer?: AdmissionRequest['writer']
  /** The file's history on another server. It is stored only if the file is new here. */
  readonly history?: FileHistory | undefined
  /** Set for a PUT that is not part of an import. */
  readonly mayBeBuild?: boolean
  /** Classifier and extension, if the client states them in addition to the path. */
  readonly kind?: FileKind
  /** SHA-256 that the client announced in the request headers. */
  readonly sha256?: Digest
  /** The condition on the file that the upload replaces. */
  readonly precondition?: Precondition | undefined
  /** Reports whether the client has stopped waiting for the response. */
  readonly isAbandoned?: () => boolean
}

/** An upload that has passed all checks that do not need the body. */
export interface Upload {
  /**
   * Processes the body. Whatever it stores is durable once the promise resolves with ok. Call it at
   * most once.
   */
  receive(body: AsyncIterable<Uint8Array>): Promise<Result<Stored, Refusal>>
}

export type Stored = {
  /**
   * `unchanged` means that the same bytes or information were already stored, or that the upload
   * was ignored, as a checksum of metadata is.
   */
  readonly outcome: 'created' | 'replaced' | 'unchanged'
  /**
   * Path at which the file can be read. It differs from the request path for a literal SNAPSHOT
   * upload.
   */
  readonly path: string
}

/** An upload request with its parsed path. */
export type UploadOf<L extends LayoutPath> = UploadRequest & { readonly layout: L }
