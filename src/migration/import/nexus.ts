import { parseProperties } from '../../base/properties.ts'
import { checksumExtension, METADATA_FILE } from '../../maven/index.ts'
import type { Child, FileTree } from './file-tree.ts'
import { parseEpochMs } from './history.ts'
import type { Finding, SourceFile } from './source.ts'

/**
 * Paths to a blob store's `content` directory, starting from that directory, from a blob store,
 * from the directory of all stores, or from the Nexus data directory.
 *
 * Each blob consists of `<id>.bytes` and `<id>.properties`, in subdirectories by hash
 * (`vol-01/chap-02`) or by time (`2025/02/04/13/45`). See FileBlobStore, BlobAttributesSupport and
 * the two LocationStrategy classes in the Nexus 3 source.
 */
const CONTENT_PATHS = [[], [/^content$/], [/./, /^content$/], [/^blobs$/, /./, /^content$/]]

const BLOB_DIRECTORY = /^(?:vol-\d\d|20\d\d)$/

/** Directories with uploads in progress, and with files that belong to no repository. */
const IGNORED_DIRECTORIES: ReadonlySet<string> = new Set(['tmp', 'directpath'])

/** Maximum size of a blob's properties file, which normally has a few dozen lines. */
const PROPERTIES_BYTES_MAX = 1_024 * 1_024

/** Maximum properties files read concurrently. */
const CONCURRENT_READS_MAX = 32

/** Returns the `content` directory of each Nexus blob store in the tree. */
export async function findBlobStores<At>(tree: FileTree<At>): Promise<readonly Child<At>[]> {
  const found: Child<At>[] = []
  for (const contentPath of CONTENT_PATHS) {
    let reached = [tree.root]
    for (const name of contentPath) reached = await findSubdirectories(tree, reached, name)
    for (const each of reached) {
      if ((await findSubdirectories(tree, [each], BLOB_DIRECTORY)).length > 0) found.push(each)
    }
  }
  return found
}

async function findSubdirectories<At>(
  tree: FileTree<At>,
  parents: readonly Child<At>[],
  name: RegExp,
): Promise<Child<At>[]> {
  const listed = await Promise.all(parents.map((parent) => tree.list(parent)))
  return listed.flatMap(({ directories }) => directories.filter((each) => name.test(each.name)))
}

/**
 * Yields the files of all repositories in the blob stores, except deleted files. Metadata is last.
 */
export async function* walkBlobStores<At>(
  tree: FileTree<At>,
  stores: readonly Child<At>[],
): AsyncGenerator<Finding> {
  const metadata: Finding[] = []
  for (const store of stores) {
    for await (const found of walkBlobDirectory(tree, store)) {
      if ('path' in found && found.path.endsWith(METADATA_FILE)) metadata.push(found)
      else yield found
    }
  }
  yield* metadata
}

async function* walkBlobDirectory<At>(
  tree: FileTree<At>,
  directory: Child<At>,
): AsyncGenerator<Finding> {
  const { directories, files, leftOut } = await tree.list(directory)
  yield* leftOut
  for (const child of directories) {
    if (!IGNORED_DIRECTORIES.has(child.name)) yield* walkBlobDirectory(tree, child)
  }
  const filesByName = new Map(files.map((file) => [file.name, file]))
  const propertiesFiles = files.filter(({ name }) => name.endsWith('.properties'))
  for (let at = 0; at < propertiesFiles.length; at += CONCURRENT_READS_MAX) {
    const batch = propertiesFiles.slice(at, at + CONCURRENT_READS_MAX)
    const blobs = await Promise.all(batch.map((file) => readBlob(tree, file, filesByName)))
    for (const found of blobs) {
      if (found !== undefined) yield found
    }
  }
}

/**
 * Reads a blob's properties. Returns undefined for deleted blobs, and for checksum files, which
 * Aether computes itself.
 */
async function readBlob<At>(
  tree: FileTree<At>,
  propertiesFile: Child<At>,
  files: ReadonlyMap<string, Child<At>>,
): Promise<Finding | undefined> {
  const { place, name } = propertiesFile
  const bytes = await tree.read(propertiesFile, PROPERTIES_BYTES_MAX)
  if (bytes === undefined) return { place, why: 'it cannot be read' }
  const properties = parseProperties(bytes)
  const path = properties.get('@BlobStore.blob-name')?.replace(/^\/+/, '')
  const repository = properties.get('@Bucket.repo-name')
  if (properties.has('deleted')) return undefined
  if (path !== undefined && checksumExtension(path) !== undefined) return undefined
  if (path === undefined || repository === undefined) {
    return {
      place,
      why: 'the Nexus properties file is missing the repository name or the file path',
    }
  }
  const contentFile = files.get(name.replace(/properties$/, 'bytes'))
  if (contentFile === undefined)
    return { place, why: `the contents of ${repository}/${path} are missing` }
  const sha1 = properties.get('sha1')
  const open: SourceFile['open'] = async () => {
    const sum = sha1 === undefined ? undefined : ({ algorithm: 'sha1', value: sha1 } as const)
    return { ...(await tree.open(contentFile)), sum }
  }
  return {
    repository,
    path,
    origin: undefined,
    place: `${repository}/${path} (${contentFile.place})`,
    open,
    history: async () => ({
      deployedMs: parseEpochMs(properties.get('creationTime')),
      deployedBy: properties.get('@BlobStore.created-by'),
    }),
  }
}
