import type { LeftOut, Opened, Summary } from './source.ts'

/** A local or remote tree of directories and files. `At` is the tree's address type. */
export interface FileTree<At> {
  readonly root: Child<At>
  /** Lists a directory, sorted by name. Unreadable entries are reported in `leftOut`. */
  list(directory: Child<At>): Promise<Listed<At>>
  /** Reads a whole file. Returns undefined if it exceeds `bytesMax` or cannot be read. */
  read(file: Child<At>, bytesMax: number): Promise<Uint8Array | undefined>
  /** Opens a file. The result includes a checksum if the source provides one. */
  open(file: Child<At>): Promise<Opened>
  /** Returns a file's size and checksum. Implemented only where this is cheaper than `open`. */
  summary?(file: Child<At>): Promise<Summary>
}

export type Child<At> = {
  readonly name: string
  /** Full path or URL, for display. */
  readonly place: string
  readonly at: At
}

export type Listed<At> = {
  readonly directories: readonly Child<At>[]
  readonly files: readonly Child<At>[]
  readonly leftOut: readonly LeftOut[]
}
