import { checksumExtension, METADATA_FILE } from '../../maven/index.ts'
import type { Child, FileTree, Listed } from './file-tree.ts'
import { historyOfArtifactory, historyOfNexus2 } from './history.ts'
import { isHousekeepingFile, originsIn } from './housekeeping-files.ts'
import type { Finding, Origin, SourceFile, Summary } from './source.ts'
import { sumBeside } from './sum.ts'

/** A directory in a repository. */
export type Position<At> = {
  /** As in `SourceFile`. */
  readonly repository: string | undefined
  readonly directory: Child<At>
  /** The directory's path in the repository. */
  readonly path: readonly string[]
  /** The origin of all files below, unless they name their own. */
  readonly origin?: Origin
  /** The twin of the directory below `.nexus/attributes`, where Nexus 2 describes its files. */
  readonly attributes?: Child<At> | undefined
}

/** The directories of a place far away are listed this many ahead. */
const AHEAD = 4

/** All files at and below the position, a directory's metadata after everything else in it. */
export async function* filesBelow<At>(
  tree: FileTree<At>,
  position: Position<At>,
  listing = tree.list(position.directory),
): AsyncGenerator<Finding> {
  const listed = await listing
  yield* listed.leftOut
  const attributes = await attributesOf(tree, position, listed)
  const twins = byName(attributes?.directories ?? [])
  const directories = listed.directories.filter(({ name }) => !isHousekeepingFile(name))
  const listings = directories.slice(0, AHEAD).map((each) => tree.list(each))
  for (const [index, directory] of directories.entries()) {
    const next = directories[index + AHEAD]
    if (next !== undefined) listings.push(tree.list(next))
    const path = [...position.path, directory.name]
    const below = { ...position, directory, path, attributes: twins.get(directory.name) }
    yield* filesBelow(tree, below, listings.shift())
  }
  yield* await filesIn(tree, position, listed, byName(attributes?.files ?? []))
}

async function attributesOf<At>(
  tree: FileTree<At>,
  { attributes }: Position<At>,
  { directories }: Listed<At>,
): Promise<Listed<At> | undefined> {
  const own = directories.find(({ name }) => name === '.nexus')
  const inside = own && (await tree.list(own)).directories
  const twin = inside?.find(({ name }) => name === 'attributes') ?? attributes
  return twin && tree.list(twin)
}

function byName<At>(children: readonly Child<At>[]): ReadonlyMap<string, Child<At>> {
  return new Map(children.map((child) => [child.name, child]))
}

async function filesIn<At>(
  tree: FileTree<At>,
  { repository, path, origin: common }: Position<At>,
  listed: Listed<At>,
  attributes: ReadonlyMap<string, Child<At>>,
): Promise<readonly Finding[]> {
  const files = byName(listed.files)
  const directories = byName(listed.directories)
  const summaryOf = tree.summary?.bind(tree)
  const origins = await originsIn(tree, files)
  const found: Finding[] = []
  const metadata: SourceFile[] = []
  for (const file of listed.files) {
    const { name, place } = file
    const target = checksumExtension(name)?.target
    if (isHousekeepingFile(name) || (target !== undefined && files.has(target))) continue
    if (target !== undefined) {
      found.push({ place, why: `it is a checksum for ${target}, which is missing` })
      continue
    }
    const [isMetadata, remote] = METADATA.exec(name) ?? []
    const ofArtifactory = directories.get(`${name}.artifactory-metadata`)
    const ofNexus = attributes.get(name)
    const withSum = async <Known extends Summary>(known: Known): Promise<Known> => {
      if (known.sum !== undefined || isMetadata) return known
      return { ...known, sum: await sumBeside(tree, file, files, ofArtifactory) }
    }
    const as = (origin: Origin, named = name): SourceFile => ({
      repository,
      path: [...path, named].join('/'),
      origin,
      place,
      open: async () => withSum(await tree.open(file)),
      summary: summaryOf && (async () => withSum(await summaryOf(file))),
      history: ofArtifactory
        ? () => historyOfArtifactory(tree, ofArtifactory)
        : ofNexus && (() => historyOfNexus2(tree, ofNexus)),
    })
    if (isMetadata) metadata.push(as(originOf(remote) ?? common, METADATA_FILE))
    else if (!isCopyOfBuild(name, files, origins)) found.push(as(origins?.get(name) ?? common))
  }
  return [...found, ...metadata]
}

/** Local repositories and caches name metadata after the repository from which it is. */
const METADATA = /^maven-metadata(?:-(.+))?\.xml$/

function originOf(remote: string | undefined): Origin {
  if (remote === undefined) return undefined
  return remote === 'local' ? 'deployed' : { remote }
}

/**
 * Maven keeps the newest build that it has fetched under the literal SNAPSHOT name too, and notes
 * no origin for that copy.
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
