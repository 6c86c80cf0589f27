import { createHash } from 'node:crypto'
import { decodeUserText } from '../../base/user-text.ts'
import { CHECKSUM_ALGORITHMS, childrenOf, parseChecksumFile, textOf } from '../../maven/index.ts'
import type { Child, FileTree } from './file-tree.ts'
import { readArtifactoryMetadata } from './history.ts'
import type { KnownSum, SourceFile, Summary } from './source.ts'

/** Maximum size of a checksum file, which normally has one line. */
const BYTES_MAX = 64 * 1_024

/**
 * Reads a file's checksum from a sidecar file such as `.sha1`, or from the metadata directory of an
 * Artifactory export. Returns undefined if no checksum is readable.
 */
export async function readSidecarChecksum<At>(
  tree: FileTree<At>,
  { name }: Child<At>,
  files: ReadonlyMap<string, Child<At>>,
  artifactoryMetadata: Child<At> | undefined,
): Promise<KnownSum | undefined> {
  for (const algorithm of CHECKSUM_ALGORITHMS) {
    const file = files.get(`${name}.${algorithm}`)
    const bytes = file && (await tree.read(file, BYTES_MAX))
    const sum = bytes && parseChecksumFile(decodeUserText(bytes), algorithm)
    if (sum?.ok) return { algorithm, value: sum.value }
  }
  return artifactoryMetadata && readArtifactoryChecksum(tree, artifactoryMetadata)
}

async function readArtifactoryChecksum<At>(
  tree: FileTree<At>,
  directory: Child<At>,
): Promise<KnownSum | undefined> {
  const [file] = await readArtifactoryMetadata(tree, directory, ['artifactory-file'])
  const [additionalInfo] = childrenOf(file, 'additionalInfo')
  const [list] = childrenOf(childrenOf(additionalInfo, 'checksumsInfo')[0], 'checksums')
  const sum = childrenOf(list, 'checksum').find((each) => textOf(each, 'type') === 'sha1')
  const value = textOf(sum, 'actual')
  return value && /^[0-9a-f]{40}$/i.test(value) ? { algorithm: 'sha1', value } : undefined
}

/**
 * Returns a file's size and SHA-1. Hashes the content only if the source provides no SHA-1. Rejects
 * if the file cannot be read.
 */
export async function readSha1(file: SourceFile): Promise<{ sizeBytes: number; sha1: string }> {
  const providedSha1 = ({ sizeBytes, sum }: Summary) =>
    sum?.algorithm === 'sha1' ? { sizeBytes, sha1: sum.value.toLowerCase() } : undefined
  // Some servers reject HEAD requests.
  const summary = await file.summary?.().catch(() => undefined)
  const fromSummary = summary && providedSha1(summary)
  if (fromSummary !== undefined) return fromSummary
  const opened = await file.open()
  return (
    providedSha1(opened) ?? { sizeBytes: opened.sizeBytes, sha1: await computeSha1(opened.bytes()) }
  )
}

async function computeSha1(bytes: AsyncIterable<Uint8Array>): Promise<string> {
  const hash = createHash('sha1')
  for await (const piece of bytes) hash.update(piece)
  return hash.digest('hex')
}
