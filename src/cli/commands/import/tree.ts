import { checksumExtension, METADATA_FILE } from '../../../maven/index.ts'
import type { Child, FileTree, Listed } from './file-tree.ts'
import { isHousekeepingFile, originsIn } from './housekeeping-files.ts'
import type { Finding, Origin, SourceFile } from './source.ts'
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
  const directories = listed.directories.filter(({ name }) => !isHousekeepingFile(name))
  const listings = directories.slice(0, AHEAD).map((each) => tree.list(each))
  for (const [index, directory] of directories.entries()) {
    const next = directories[index + AHEAD]
    if (next !== undefined) listings.push(tree.list(next))
    const path = [...position.path, directory.name]
    yield* filesBelow(tree, { ...position, directory, path }, listings.shift())
  }
  yield* await filesIn(tree, position, listed)
}

async function filesIn<At>(
  tree: FileTree<At>,
  { repository, path, origin: common }: Position<At>,
  listed: Listed<At>,
): Promise<readonly Finding[]> {
  const files = new Map(listed.files.map((file) => [file.name, file]))
  const origins = await originsIn(tree, files)
  const found: Finding[] = []
  const metadata: SourceFile[] = []
  for (const file of listed.files) {
    const { name, place } = file
    const target = checksumExtension(name)?.target
    if (isHousekeepingFile(name) || (target !== undefined && files.has(target))) continue
    if (target !== undefined) {
      found.push({ place, why: `there is no ${target} beside it` })
      continue
    }
    const [isMetadata, remote] = METADATA.exec(name) ?? []
    const as = (origin: Origin, named = name): SourceFile => ({
      repository,
      path: [...path, named].join('/'),
      origin,
      place,
      open: async () => {
        const opened = await tree.open(file)
        const sum = opened.sum ?? (isMetadata ? undefined : await sumBeside(tree, file, listed))
        return { ...opened, sum }
      },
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
