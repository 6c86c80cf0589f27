import { decodeUserText } from '../../../base/user-text.ts'
import {
  CHECKSUM_ALGORITHMS,
  childrenOf,
  parseChecksumFile,
  parseXml,
  textOf,
} from '../../../maven/index.ts'
import type { Child, FileTree, Listed } from './file-tree.ts'
import type { KnownSum } from './source.ts'

/** A checksum file has one line, and Artifactory's description of a file some dozen. */
const BYTES_MAX = 64 * 1_024

/**
 * The checksum that is kept beside a file: in a `.sha1` or another checksum file, or in the
 * description that Artifactory exports. Undefined when there is none that can be read.
 */
export async function sumBeside<At>(
  tree: FileTree<At>,
  { name }: Child<At>,
  { files, directories }: Listed<At>,
): Promise<KnownSum | undefined> {
  for (const algorithm of CHECKSUM_ALGORITHMS) {
    const file = files.find((each) => each.name === `${name}.${algorithm}`)
    const bytes = file && (await tree.read(file, BYTES_MAX))
    const sum = bytes && parseChecksumFile(decodeUserText(bytes), algorithm)
    if (sum?.ok) return { algorithm, value: sum.value }
  }
  const described = directories.find((each) => each.name === `${name}.artifactory-metadata`)
  return described && sumDescribed(tree, described)
}

async function sumDescribed<At>(
  tree: FileTree<At>,
  directory: Child<At>,
): Promise<KnownSum | undefined> {
  const { files } = await tree.list(directory)
  const file = files.find(({ name }) => name === 'artifactory-file.xml')
  const bytes = file && (await tree.read(file, BYTES_MAX))
  const parsed = bytes && parseXml(bytes, { root: 'artifactory-file', bytesMax: BYTES_MAX })
  if (!parsed?.ok) return undefined
  const [more] = childrenOf(parsed.value, 'additionalInfo')
  const [list] = childrenOf(childrenOf(more, 'checksumsInfo')[0], 'checksums')
  const sum = childrenOf(list, 'checksum').find((each) => textOf(each, 'type') === 'sha1')
  const value = textOf(sum, 'actual')
  return value && /^[0-9a-f]{40}$/i.test(value) ? { algorithm: 'sha1', value } : undefined
}
