import type { FileHistory } from '../../api-types/import.ts'
import type { ChecksumAlgorithm } from '../../maven/index.ts'

/** A directory or server to import from. It yields a version's files before its metadata. */
export type Source = {
  /** Description of the detected source type, such as `a Maven repository`. */
  readonly kind: string
  /** Whether the source is a single repository, whose name may be arbitrary. */
  readonly isSingle: boolean
  /** Whether the files are local. A queued local file holds no connection or file handle. */
  readonly isLocal?: boolean
  /**
   * Whether the source has complete repositories, so that an extra file in Aether is a difference.
   */
  readonly isWhole?: boolean
  /**
   * Lists the source once and returns the number of findings. Call it before `findings`. Rejects if
   * the list cannot be stored.
   */
  readonly list?: (onListed: (files: number) => void) => Promise<number>
  readonly findings: () => AsyncIterable<Finding>
  /** Yields the current files of a running server, including newly added files, in any order. */
  readonly findAgain?: () => AsyncIterable<Finding>
  readonly close?: () => void
  /** Warning about information that the imported files will be missing. */
  readonly warning?: string | undefined
  /** Repositories that cannot be read at all. */
  readonly leftOut?: readonly LeftOut[]
  /**
   * Places that are not imported: files and directories beside the repositories, or a server's raw
   * and generic repositories.
   */
  readonly others?: readonly string[]
}

export type Finding = SourceFile | LeftOut | Skipped

/** A file in a source repository. */
export type SourceFile = {
  /** Repository name at the source, if known. */
  readonly repository: string | undefined
  /** The file's path in the repository. */
  readonly path: string
  readonly origin: Origin
  /** Full path or URL, for display. */
  readonly place: string
  open(): Promise<Opened>
  /** Returns the size and checksum. Present only where this is cheaper than `open`. */
  readonly summary?: (() => Promise<Summary>) | undefined
  /** Returns the deploy and download history. Present only if the source server recorded it. */
  readonly history?: (() => Promise<FileHistory>) | undefined
}

/**
 * How a file got into the source.
 * - `deployed`: deployed or installed there.
 * - `Remote`: fetched from the named remote repository.
 * - `fetched`: fetched from an unknown repository.
 * - undefined: unknown.
 */
export type Origin = 'deployed' | Remote | 'fetched' | undefined

export type Remote = { readonly remote: string; readonly url?: string }

export type Summary = {
  readonly sizeBytes: number
  /** Checksum provided by the source, in hex. */
  readonly sum: KnownSum | undefined
}

export type Opened = Summary & {
  /** The file's modification time, which `dateOf` considers along with the file's history. */
  readonly modifiedMs?: number | undefined
  /** Streams the content. May be called more than once. */
  readonly bytes: () => AsyncIterable<Uint8Array>
}

export type KnownSum = { readonly algorithm: ChecksumAlgorithm; readonly value: string }

/** A file that is skipped on purpose. `skipped` is the reason, phrased for all such files. */
export type Skipped = { readonly place: string; readonly skipped: string }

/** A file or directory that cannot be imported. */
export type LeftOut = { readonly place: string; readonly why: string }
