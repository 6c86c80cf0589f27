import { isSnapshot, parseLayout } from '../../maven/index.ts'
import type { Child, FileTree } from './file-tree.ts'
import type { Finding } from './source.ts'

/** A directory in Gradle's cache, whose files lie in `group/name/version/<their SHA-1>/`. */
export type CachePosition<At> = {
  readonly directory: Child<At>
  /** As much of group, name and version as leads to it. */
  readonly names: readonly string[]
}

/** The directories from the user's home down to Gradle's cached files. */
const WAY = ['.gradle', 'caches', 'modules-2', 'files-2.1']

/** Older versions of Gradle leave out leading zeros. */
const SHA1 = /^[0-9a-f]{32,40}$/

/** Group, name and version. */
const LEVELS = 3

/** Gradle leaves empty directories behind when it cleans up. */
const SAMPLES_MAX = 3

const MODULE_BYTES_MAX = 4 * 1_024 * 1_024

/** Finds Gradle's cache at or below the root, or around it. `above` is the root's own path. */
export async function gradleCacheIn<At>(
  tree: FileTree<At>,
  above: readonly string[],
): Promise<CachePosition<At> | undefined> {
  let directory = tree.root
  for (const name of WAY) {
    const { directories } = await tree.list(directory)
    const next = directories.find((each) => each.name === name)
    if (next !== undefined && name === WAY.at(-1)) return { directory: next, names: [] }
    directory = next ?? directory
  }
  const depth = await depthOfSums(tree, tree.root, 0)
  if (depth === undefined) return undefined
  return { directory: tree.root, names: above.slice(above.length - (LEVELS - depth)) }
}

/** How many levels below the directory the versions are; undefined in any other layout. */
async function depthOfSums<At>(
  tree: FileTree<At>,
  directory: Child<At>,
  depth: number,
): Promise<number | undefined> {
  const { directories } = await tree.list(directory)
  for (const child of directories.slice(0, SAMPLES_MAX)) {
    if (SHA1.test(child.name)) {
      // In Maven's layout this is a version, as JitPack makes them, and its files contain it.
      const { files } = await tree.list(child)
      if (files.length > 0 && !files.some(({ name }) => name.includes(child.name))) return depth
    }
    const found = depth < LEVELS ? await depthOfSums(tree, child, depth + 1) : undefined
    if (found !== undefined) return found
  }
  return undefined
}

/** The files of the cache under their paths in Maven's layout. */
export async function* filesOfCache<At>(
  tree: FileTree<At>,
  { directory, names }: CachePosition<At>,
): AsyncGenerator<Finding> {
  const { directories, leftOut } = await tree.list(directory)
  yield* leftOut
  if (names.length === LEVELS) {
    yield* await filesOfVersion(tree, names, directories)
    return
  }
  for (const child of directories) {
    yield* filesOfCache(tree, { directory: child, names: [...names, child.name] })
  }
}

type Cached<At> = { readonly file: Child<At>; readonly sha1: string }

async function filesOfVersion<At>(
  tree: FileTree<At>,
  [group = '', name = '', version = '']: readonly string[],
  directories: readonly Child<At>[],
): Promise<readonly Finding[]> {
  const found: Finding[] = []
  const cached: Cached<At>[] = []
  for (const directory of directories.filter((each) => SHA1.test(each.name))) {
    const { files, leftOut } = await tree.list(directory)
    found.push(...leftOut)
    for (const file of files) cached.push({ file, sha1: directory.name.padStart(40, '0') })
  }
  const urls = await publishedNames(tree, cached)
  const base = `${group.replaceAll('.', '/')}/${name}/${version}`
  for (const { file, sha1 } of cached) {
    const { place } = file
    const path = resolved(base, urls.get(file.name) ?? file.name)
    if (isSnapshot(version)) {
      found.push({
        place,
        skipped: 'Gradle does not record which SNAPSHOT build the files belong to',
      })
    } else if (parseLayout(path).kind !== 'artifact') {
      found.push({ place, skipped: "they do not fit Maven's layout (for example, Ivy files)" })
    } else {
      const sum = { algorithm: 'sha1', value: sha1 } as const
      const open = async () => ({ ...(await tree.open(file)), sum })
      found.push({ repository: undefined, path, origin: 'fetched', place, open })
    }
  }
  return found
}

type Module = {
  readonly variants: readonly { readonly files?: readonly { name: string; url: string }[] }[]
}

/** Gradle stores a file under the `name` in the version's `.module`, which may not be its `url`. */
async function publishedNames<At>(
  tree: FileTree<At>,
  cached: readonly Cached<At>[],
): Promise<ReadonlyMap<string, string>> {
  const module = cached.find(({ file }) => file.name.endsWith('.module'))
  const bytes = module && (await tree.read(module.file, MODULE_BYTES_MAX))
  try {
    const { variants } = JSON.parse(new TextDecoder().decode(bytes)) as Module
    const files = variants.flatMap(({ files = [] }) => files)
    return new Map(files.map(({ name, url }) => [name, String(url)]))
  } catch {
    return new Map()
  }
}

/** A `url` may lead into the directory of another version, as Guava's do. */
function resolved(base: string, url: string): string {
  const [, sibling] = /^\.\.\/(.+)$/.exec(url) ?? []
  return sibling === undefined ? `${base}/${url}` : base.replace(/[^/]+$/, () => sibling)
}
