import { checksumExtension, METADATA_FILE } from '../../maven/index.ts'
import { readSidecarChecksum } from './checksums.ts'
import type { Child, FileTree, Listed } from './file-tree.ts'
import { readArtifactoryHistory, readNexus2History } from './history.ts'
import { isHousekeepingFile, readOrigins } from './housekeeping-files.ts'
import type { Finding, Origin, SourceFile, Summary } from './source.ts'

/** A directory in a repository. */
export type Position<At> = {
  /** Repository name at the source, if known. */
  readonly repository: string | undefined
  readonly directory: Child<At>
  /** The directory's path in the repository. */
  readonly path: readonly string[]
  /** Default origin of all files in and below the directory. */
  readonly origin?: Origin
  /** The matching directory under `.nexus/attributes`, where Nexus 2 stores file attributes. */
  readonly attributes?: Child<At> | undefined
}

/** Number of subdirectory listings to prefetch, which hides the latency of a remote tree. */
const PREFETCHED_LISTINGS = 4

/** Yields all files in and below a directory. Its metadata comes after its other contents. */
export async function* walkFiles<At>(
  tree: FileTree<At>,
  position: Position<At>,
  listing = tree.list(position.directory),
): AsyncGenerator<Finding> {
  const listed = await listing
  yield* listed.leftOut
  const attributes = await listNexusAttributes(tree, position, listed)
  const attributeDirectories = byName(attributes?.directories ?? [])
  const directories = listed.directories.filter(({ name }) => !isHousekeepingFile(name))
  const listings = directories.slice(0, PREFETCHED_LISTINGS).map((each) => tree.list(each))
  for (const [index, directory] of directories.entries()) {
    const next = directories[index + PREFETCHED_LISTINGS]
    if (next !== undefined) listings.push(tree.list(next))
    const path = [...position.path, directory.name]
    const below = {
      ...position,
      directory,
      path,
      attributes: attributeDirectories.get(directory.name),
    }
    yield* walkFiles(tree, below, listings.shift())
  }
  yield* await collectFiles(tree, position, listed, byName(attributes?.files ?? []))
}

async function listNexusAttributes<At>(
  tree: FileTree<At>,
  { attributes }: Position<At>,
  { directories }: Listed<At>,
): Promise<Listed<At> | undefined> {
  const nexusDirectory = directories.find(({ name }) => name === '.nexus')
  const inside = nexusDirectory && (await tree.list(nexusDirectory)).directories
  const attributeDirectory = inside?.find(({ name }) => name === 'attributes') ?? attributes
  return attributeDirectory && tree.list(attributeDirectory)
}

function byName<At>(children: readonly Child<At>[]): ReadonlyMap<string, Child<At>> {
  return new Map(children.map((child) => [child.name, child]))
}

async function collectFiles<At>(
  tree: FileTree<At>,
  { repository, path, origin: defaultOrigin }: Position<At>,
  listed: Listed<At>,
  attributes: ReadonlyMap<string, Child<At>>,
): Promise<readonly Finding[]> {
  const files = byName(listed.files)
  const directories = byName(listed.directories)
  const readSummary = tree.summary?.bind(tree)
  const origins = await readOrigins(tree, files)
  const found: Finding[] = []
  const metadata: SourceFile[] = []
  for (const file of listed.files) {
    const { name, place } = file
    const target = checksumExtension(name)?.target
    if (isHousekeepingFile(name)) continue
    if (target !== undefined) {
      if (files.has(target)) continue
      found.push({ place, why: `it is a checksum for ${target}, which is missing` })
      continue
    }
    const metadataMatch = METADATA.exec(name)
    const isMetadata = metadataMatch !== null
    const artifactoryMetadata = directories.get(`${name}.artifactory-metadata`)
    const nexusAttributes = attributes.get(name)
    const withSum = async <T extends Summary>(summary: T): Promise<T> => {
      if (summary.sum !== undefined || isMetadata) return summary
      return { ...summary, sum: await readSidecarChecksum(tree, file, files, artifactoryMetadata) }
    }
    const toSourceFile = (origin: Origin, targetName = name): SourceFile => ({
      repository,
      path: [...path, targetName].join('/'),
      origin,
      place,
      open: async () => withSum(await tree.open(file)),
      summary: readSummary && (async () => withSum(await readSummary(file))),
      history: historyReader(tree, artifactoryMetadata, nexusAttributes),
    })
    if (isMetadata) {
      const [, remote] = metadataMatch
      metadata.push(toSourceFile(originOf(remote) ?? defaultOrigin, METADATA_FILE))
    } else if (!isCopyOfBuild(name, files, origins)) {
      found.push(toSourceFile(origins?.get(name) ?? defaultOrigin))
    }
  }
  return [...found, ...metadata]
}

/** Returns a function that reads a file's history, if Artifactory or Nexus 2 recorded it. */
function historyReader<At>(
  tree: FileTree<At>,
  artifactoryMetadata: Child<At> | undefined,
  nexusAttributes: Child<At> | undefined,
): SourceFile['history'] {
  if (artifactoryMetadata) return () => readArtifactoryHistory(tree, artifactoryMetadata)
  if (nexusAttributes) return () => readNexus2History(tree, nexusAttributes)
  return undefined
}

/** Matches metadata file names. Local repositories and caches append the origin repository's id. */
const METADATA = /^maven-metadata(?:-(.+))?\.xml$/

function originOf(remote: string | undefined): Origin {
  if (remote === undefined) return undefined
  return remote === 'local' ? 'deployed' : { remote }
}

/**
 * Reports whether a file is Maven's local duplicate of a timestamped SNAPSHOT build. Maven also
 * stores the newest downloaded build under the literal SNAPSHOT name, and records no origin for it.
 */
function isCopyOfBuild(
  name: string,
  files: ReadonlyMap<string, unknown>,
  origins: ReadonlyMap<string, Origin> | undefined,
): boolean {
  const [, stem, ending = ''] = /^(.+-)SNAPSHOT(.*)$/.exec(name) ?? []
  if (stem === undefined || origins === undefined || origins.has(name)) return false
  return [...files.keys()].some(
    (other) =>
      other.startsWith(stem) &&
      other.endsWith(ending) &&
      /^[\d.]+-\d+$/.test(other.slice(stem.length, other.length - ending.length)),
  )
}
