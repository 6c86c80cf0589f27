/** What a node and the program that reads a data directory tell each other. */
import type { Digest } from '../../base/ids.ts'
import type { ProcessIdentity } from '../runner/index.ts'

/** A file of a copy. Paths are relative, and have one character per byte, since any name is valid. */
export type CopiedFile = {
  readonly path: string
  readonly kind: 'file' | 'directory' | 'link'
  readonly mode: number
  readonly mtimeMs: number
  /** The inode, size and change time. */
  readonly stamp: string
  /** Whether any change since the file was read must have changed its stamp. */
  readonly isSettled: boolean
  readonly pieces: readonly Digest[]
  readonly target?: string | undefined
}

/** The program's input, as JSON. */
export type SnapshotRequest = {
  readonly directory: string
  /** The main process of the instance, if it runs. */
  readonly instance: ProcessIdentity | undefined
  /** The inodes that the instance writes through memory maps, which leaves no reliable stamp. */
  readonly mappedInodes: readonly string[]
  readonly previous: readonly CopiedFile[]
  readonly stored: readonly Digest[]
}

/** The size of the length that precedes each piece of the output. The last piece lists the files. */
export const LENGTH_BYTES = 4

/** Limit for the list of files, which the node parses in memory. */
export const LIST_BYTES_MAX = 64 * 1_024 ** 2

/** Splits the program's output into its pieces. */
export async function* piecesOf(output: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let parts: Buffer[] = []
  let sizeBytes = 0
  let neededBytes = LENGTH_BYTES
  for await (const part of output) {
    parts.push(part)
    sizeBytes += part.length
    while (sizeBytes >= neededBytes) {
      const bytes = Buffer.concat(parts)
      const end = LENGTH_BYTES + bytes.readUInt32BE()
      if (end > LIST_BYTES_MAX) throw new Error('the list of its files is too long')
      const isWhole = end <= sizeBytes
      if (isWhole) yield bytes.subarray(LENGTH_BYTES, end)
      const rest = isWhole ? bytes.subarray(end) : bytes
      parts = [rest]
      sizeBytes = rest.length
      neededBytes = isWhole ? LENGTH_BYTES : end
    }
  }
}
