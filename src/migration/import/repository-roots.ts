import { POM_BYTES_MAX } from '../../base/pom-limit.ts'
import { type PomFacts, parsePom } from '../../maven/index.ts'
import type { Child, FileTree } from './file-tree.ts'
import { isHousekeepingFile } from './housekeeping-files.ts'
import type { Position } from './tree.ts'

/**
 * Maximum POMs examined. Some POMs do not match their path, so the search continues until one does.
 */
const POMS_MAX = 50

/** Maximum directories searched. If so many contain no POM, the tree probably has none. */
const LISTINGS_MAX = 2_000

export type RepositoryRoots<At> = {
  readonly positions: readonly Position<At>[]
  /** Files and directories beside the repositories that belong to none of them. */
  readonly others: readonly string[]
}

/**
 * Finds the repository roots in a tree. The tree's root may be a repository, a directory inside a
 * repository, or an ancestor of several sibling repositories, as on a server. The case is detected
 * from a POM, whose path must end with its coordinates.
 */
export async function findRepositoryRoots<At>(tree: FileTree<At>): Promise<RepositoryRoots<At>> {
  const root = { repository: undefined, directory: tree.root }
  let count = 0
  for await (const { path, facts } of findPoms(tree)) {
    const expected = expectedPathOf(path, facts)
    const rootInRepository = expected && withoutSuffix(expected, path)
    if (rootInRepository !== undefined) {
      return { positions: [{ ...root, path: rootInRepository }], others: [] }
    }
    const repositoryInTree = expected && withoutSuffix(path, expected)
    if (repositoryInTree !== undefined) return listSiblingRepositories(tree, repositoryInTree)
    count += 1
    if (count === POMS_MAX) break
  }
  return { positions: [{ ...root, path: [] }], others: [] }
}

/**
 * Returns a POM's expected path in its repository, or undefined if a coordinate is unknown. The
 * version is taken from the POM's directory, unless that is the tree's root.
 */
function expectedPathOf(path: readonly string[], facts: PomFacts): readonly string[] | undefined {
  const { groupId, artifactId } = facts
  const version = path.at(-2) ?? facts.version
  const name = path.at(-1) ?? ''
  if (groupId === undefined || artifactId === undefined || version === undefined) return undefined
  return [...groupId.split('.'), artifactId, version, name]
}

/** Returns the segments of `path` before `suffix`, or undefined if it does not end with `suffix`. */
function withoutSuffix(
  path: readonly string[],
  suffix: readonly string[],
): readonly string[] | undefined {
  const prefixLength = path.length - suffix.length
  if (prefixLength < 0) return undefined
  const hasSuffix = path.slice(prefixLength).join('/') === suffix.join('/')
  return hasSuffix ? path.slice(0, prefixLength) : undefined
}

type Pom = { readonly path: readonly string[]; readonly facts: PomFacts }

/** Reports whether the tree has a POM, a version list, an Ivy file or a file in Maven's layout. */
export async function hasArtifacts<At>(tree: FileTree<At>): Promise<boolean> {
  for await (const { path, files } of listDirectories(tree)) {
    const stem =
      path.length < 2
        ? undefined
        : path
            .slice(-2)
            .join('-')
            .replace(/SNAPSHOT$/, '')
    const isArtifact = (name: string) => DESCRIPTOR.test(name) || (stem && name.startsWith(stem))
    if (files.some(({ name }) => isArtifact(name))) return true
  }
  return false
}

const DESCRIPTOR = /\.pom$|^maven-metadata.*\.xml$|^ivy(?:-.+)?\.xml$/

async function* findPoms<At>(tree: FileTree<At>): AsyncGenerator<Pom> {
  for await (const { path, files } of listDirectories(tree)) {
    const file = files.find(({ name }) => name.endsWith('.pom'))
    const bytes = file && (await tree.read(file, POM_BYTES_MAX))
    const pom = bytes && parsePom(bytes)
    if (file !== undefined && pom?.ok) yield { path: [...path, file.name], facts: pom.value }
  }
}

async function* listDirectories<At>(tree: FileTree<At>) {
  const stack = [{ directory: tree.root, path: [] as readonly string[] }]
  for (let count = 0; count < LISTINGS_MAX; count++) {
    const next = stack.pop()
    if (next === undefined) return
    const { directories, files } = await tree.list(next.directory)
    yield { path: next.path, files }
    for (const directory of directories.toReversed()) {
      if (isHousekeepingFile(directory.name)) continue
      stack.push({ directory, path: [...next.path, directory.name] })
    }
  }
}

/** Returns the repository at `repositoryPath` and its sibling directories as repository roots. */
async function listSiblingRepositories<At>(
  tree: FileTree<At>,
  repositoryPath: readonly string[],
): Promise<RepositoryRoots<At>> {
  const others: string[] = []
  let parent: Child<At> = tree.root
  for (const name of repositoryPath.slice(0, -1)) {
    const { directories, files } = await tree.list(parent)
    for (const child of [...directories, ...files])
      if (child.name !== name) others.push(child.place)
    parent = directories.find((each) => each.name === name) ?? parent
  }
  const { directories, files } = await tree.list(parent)
  others.push(...files.map(({ place }) => place))
  const repositories = directories.filter(({ name }) => !isHousekeepingFile(name))
  const positions = repositories.map((directory) => {
    return { repository: directory.name, directory, path: [] }
  })
  return { positions, others }
}
