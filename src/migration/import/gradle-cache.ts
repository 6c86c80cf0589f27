import { isSnapshot, parseLayout } from '../../maven/index.ts'
import type { Child, FileTree } from './file-tree.ts'
import type { Finding } from './source.ts'

/** A directory in Gradle's cache, which stores files in `group/name/version/<SHA-1>/`. */
export type CachePosition<At> = {
  readonly directory: Child<At>
  /** The leading components of group, name and version that identify the directory. */
  readonly names: readonly string[]
}

/** Path from the user's home directory to Gradle's cached files. */
const CACHE_PATH = ['.gradle', 'caches', 'modules-2', 'files-2.1']

/** Name of a checksum directory. Older Gradle versions omit leading zeros. */
const SHA1 = /^[0-9a-f]{32,40}$/

/** Directory levels above the checksum directories: group, name and version. */
const LEVELS = 3

/** Subdirectories probed per level. One is too few, since Gradle's cleanup leaves empty ones. */
const SAMPLES_MAX = 3

/** Maximum size of a `.module` file, which is read into memory. */
const MODULE_BYTES_MAX = 4 * 1_024 * 1_024

/**
 * Finds Gradle's cache at or below the tree's root, or detects that the root is inside the cache.
 * `rootPath` contains the segments of the root's own path.
 */
export async function findGradleCache<At>(
  tree: FileTree<At>,
  rootPath: readonly string[],
): Promise<CachePosition<At> | undefined> {
  let directory = tree.root
  for (const name of CACHE_PATH) {
    const { directories } = await tree.list(directory)
    const next = directories.find((each) => each.name === name)
    if (next !== undefined && name === CACHE_PATH.at(-1)) return { directory: next, names: [] }
    directory = next ?? directory
  }
  const depth = await findVersionDepth(tree, tree.root, 0)
  if (depth === undefined) return undefined
  // The levels that are not below the root are the last segments of the root's own path.
  const levelsInRootPath = LEVELS - depth
  return { directory: tree.root, names: rootPath.slice(rootPath.length - levelsInRootPath) }
}

/**
 * Returns the depth at which version directories contain checksum directories, or undefined if the
 * layout is not Gradle's.
 */
async function findVersionDepth<At>(
  tree: FileTree<At>,
  directory: Child<At>,
  depth: number,
): Promise<number | undefined> {
  const { directories } = await tree.list(directory)
  for (const child of directories.slice(0, SAMPLES_MAX)) {
    if (SHA1.test(child.name)) {
      // JitPack uses commit hashes as versions in Maven's layout, but then the file names contain
      // the hash too.
      const { files } = await tree.list(child)
      if (files.length > 0 && !files.some(({ name }) => name.includes(child.name))) return depth
    }
    const found = depth < LEVELS ? await findVersionDepth(tree, child, depth + 1) : undefined
    if (found !== undefined) return found
  }
  return undefined
}

/** Yields the cached files with their paths in Maven's layout. */
export async function* walkGradleCache<At>(
  tree: FileTree<At>,
  { directory, names }: CachePosition<At>,
): AsyncGenerator<Finding> {
  const { directories, leftOut } = await tree.list(directory)
  yield* leftOut
  if (names.length === LEVELS) {
    yield* await listVersionFiles(tree, names, directories)
    return
  }
  for (const child of directories) {
    yield* walkGradleCache(tree, { directory: child, names: [...names, child.name] })
  }
}

type Cached<At> = { readonly file: Child<At>; readonly sha1: string }

async function listVersionFiles<At>(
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
  const urls = await readPublishedNames(tree, cached)
  const base = `${group.replaceAll('.', '/')}/${name}/${version}`
  for (const { file, sha1 } of cached) {
    const { place } = file
    const path = resolveUrl(base, urls.get(file.name) ?? file.name)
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

/**
 * Maps cached file names to published names. Gradle caches a file under the `name` in the version's
 * `.module` file, which may differ from its `url`.
 */
async function readPublishedNames<At>(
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

/** Resolves a `url` against `base`. It may point to another version's directory, as in Guava. */
function resolveUrl(base: string, url: string): string {
  const [, sibling] = /^\.\.\/(.+)$/.exec(url) ?? []
  return sibling === undefined ? `${base}/${url}` : base.replace(/[^/]+$/, () => sibling)
}
