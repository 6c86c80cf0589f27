import { parseProperties } from '../../base/properties.ts'
import { checksumExtension, METADATA_FILE } from '../../maven/index.ts'
import type { Child, FileTree } from './file-tree.ts'
import { millisecondsIn } from './history.ts'
import type { Finding, SourceFile } from './source.ts'

/**
 * Where blobs are, from a blob store, from the directory of all stores, or from the data directory
 * of Nexus. Below `content` each blob has its bytes in `<id>.bytes` and what is known of it in
 * `<id>.properties`, in directories by hash (`vol-01/chap-02`) or by time (`2025/02/04/13/45`), as
 * the source of Nexus 3 writes them (FileBlobStore, BlobAttributesSupport, and two
 * LocationStrategies).
 */
const WAYS = [[], [/^content$/], [/./, /^content$/], [/^blobs$/, /./, /^content$/]]

const BLOBS = /^(?:vol-\d\d|20\d\d)$/

/** Uploads under way, and files that belong to no repository. */
const NOT_BLOBS: ReadonlySet<string> = new Set(['tmp', 'directpath'])

/** Such a file has some dozen lines. */
const PROPERTIES_BYTES_MAX = 1_024 * 1_024

/** Descriptions that are read concurrently. */
const READ_MAX = 32

/** The `content` of all blob stores; none when the tree is something else. */
export async function blobStoresIn<At>(tree: FileTree<At>): Promise<readonly Child<At>[]> {
  const found: Child<At>[] = []
  for (const way of WAYS) {
    let reached = [tree.root]
    for (const name of way) reached = await childrenOf(tree, reached, name)
    for (const each of reached) {
      if ((await childrenOf(tree, [each], BLOBS)).length > 0) found.push(each)
    }
  }
  return found
}

async function childrenOf<At>(
  tree: FileTree<At>,
  parents: readonly Child<At>[],
  name: RegExp,
): Promise<Child<At>[]> {
  const listed = await Promise.all(parents.map((parent) => tree.list(parent)))
  return listed.flatMap(({ directories }) => directories.filter((each) => name.test(each.name)))
}

/** The files of all repositories, as far as they are not deleted; metadata comes last. */
export async function* blobsIn<At>(
  tree: FileTree<At>,
  stores: readonly Child<At>[],
): AsyncGenerator<Finding> {
  const metadata: Finding[] = []
  for (const store of stores) {
    for await (const found of blobsBelow(tree, store)) {
      if ('path' in found && found.path.endsWith(METADATA_FILE)) metadata.push(found)
      else yield found
    }
  }
  yield* metadata
}

async function* blobsBelow<At>(tree: FileTree<At>, directory: Child<At>): AsyncGenerator<Finding> {
  const { directories, files, leftOut } = await tree.list(directory)
  yield* leftOut
  for (const child of directories) {
    if (!NOT_BLOBS.has(child.name)) yield* blobsBelow(tree, child)
  }
  const bytes = new Map(files.map((file) => [file.name, file]))
  const described = files.filter(({ name }) => name.endsWith('.properties'))
  for (let at = 0; at < described.length; at += READ_MAX) {
    const some = described.slice(at, at + READ_MAX)
    const read = some.map((file) => blobOf(tree, file, bytes))
    for (const found of await Promise.all(read)) if (found !== undefined) yield found
  }
}

/** Undefined for a deleted blob and for a checksum, which the server computes. */
async function blobOf<At>(
  tree: FileTree<At>,
  description: Child<At>,
  files: ReadonlyMap<string, Child<At>>,
): Promise<Finding | undefined> {
  const { place, name } = description
  const text = await tree.read(description, PROPERTIES_BYTES_MAX)
  if (text === undefined) return { place, why: 'it cannot be read' }
  const known = parseProperties(text)
  const path = known.get('@BlobStore.blob-name')?.replace(/^\/+/, '')
  const repository = known.get('@Bucket.repo-name')
  if (known.has('deleted') || (path !== undefined && checksumExtension(path) !== undefined)) return
  if (path === undefined || repository === undefined) {
    return {
      place,
      why: 'the Nexus properties file is missing the repository name or the file path',
    }
  }
  const bytes = files.get(name.replace(/properties$/, 'bytes'))
  if (bytes === undefined)
    return { place, why: `the contents of ${repository}/${path} are missing` }
  const value = known.get('sha1')
  const open: SourceFile['open'] = async () => {
    const sum = value === undefined ? undefined : ({ algorithm: 'sha1', value } as const)
    return { ...(await tree.open(bytes)), sum }
  }
  return {
    repository,
    path,
    origin: undefined,
    place: `${repository}/${path} (${bytes.place})`,
    open,
    history: async () => ({
      deployedMs: millisecondsIn(known.get('creationTime')),
      deployedBy: known.get('@BlobStore.created-by'),
    }),
  }
}
