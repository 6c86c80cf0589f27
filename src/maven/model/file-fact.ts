/** The facts about stored files from which `maven-metadata.xml` is derived. */
import type { Digest } from '../../base/ids.ts'
import type { FileKind } from './coordinates.ts'
import type { SnapshotName } from './layout.ts'

export type PluginPrefix = {
  readonly name?: string
  readonly prefix: string
  readonly artifactId: string
}

/** One stored file of an artifact. Checksum files have no facts. */
export type FileFact = {
  /** Path relative to the repository root. */
  readonly path: string
  readonly baseVersion: string
  readonly fileVersion: string
  readonly classifier?: string | undefined
  readonly extension: string
  readonly snapshot?: SnapshotName | undefined
  /** Time at which the file's record was written. */
  readonly timeMs: number
  /** The packaging that a `.pom` declares. Undefined for other files and for an unreadable POM. */
  readonly packaging?: string | undefined
  /**
   * Whether the file is hidden because an uploaded checksum did not match. Metadata omits it, but
   * its build number stays in use.
   */
  readonly quarantined: boolean
  /**
   * Whether the server assigned the timestamp and build number, because the file was uploaded under
   * its literal `-SNAPSHOT` name.
   */
  readonly assigned?: boolean | undefined
  /**
   * Classifier and extension as declared by the publisher. They override the values parsed from the
   * file name.
   */
  readonly kind?: FileKind | undefined
  /** Whether an administrator or a bundle imported this copy of an upstream file. */
  readonly isBrought?: boolean | undefined
  /** SHA-1 of the content. Absent for a file that is known only from an upstream's metadata. */
  readonly sha1?: string
  readonly sha256?: Digest
}

/**
 * A record that a client's metadata upload named a version or a SNAPSHOT build. It confirms that
 * the files stored by `timeMs` are a complete deploy.
 */
export type VersionMark = {
  readonly version: string
  readonly timeMs: number
  /**
   * Whether the mark is a reservation rather than a confirmation. A reservation keeps the version
   * unlisted until all modules of its release are served.
   */
  readonly isReservation?: true
}

/** Extensions of descriptors, signatures and leftovers from a local repository. */
const AUXILIARY_EXTENSION = /^(?:pom|module)$|(?:^|\.)(?:asc|sigstore|sigstore\.json|lastUpdated)$/

export function isMainFile({
  classifier,
  extension,
}: Pick<FileFact, 'classifier' | 'extension'>): boolean {
  return classifier === undefined && !AUXILIARY_EXTENSION.test(extension)
}

/**
 * The input for deriving an artifact's metadata. It is immutable, so object identity can serve as a
 * cache key.
 */
export type ArtifactFacts = {
  readonly files: readonly FileFact[]
  readonly marks: readonly VersionMark[]
}
