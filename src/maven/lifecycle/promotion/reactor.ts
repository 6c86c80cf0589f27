/** Determines which artifacts of one version were built together (Maven's reactor). No I/O. */
import { idsOf } from '../../model/artifact-ids.ts'

/** An artifact, with the parent and the modules that its POM declares. */
export type Project = {
  readonly artifactDirectory: string
  /** Directory of the parent artifact, if the parent has the same version. */
  readonly parent: string | undefined
  /** The `<modules>` entries, which are directories in the source tree. */
  readonly modules: readonly string[]
}

/** The `<modules>` entries of one artifact that match no known artifact. */
export type UnknownModules = {
  readonly artifactDirectory: string
  readonly modules: readonly string[]
}

/**
 * Returns the `roots` and, recursively, all projects that inherit from them or are their modules.
 * Also returns a project's module entries that match no project, if its unmatched children are too
 * few to account for them.
 */
export function reactorOf(
  roots: readonly string[],
  projects: readonly Project[],
): {
  readonly artifactDirectories: readonly string[]
  readonly unknown: readonly UnknownModules[]
} {
  const childrenByParent = Map.groupBy(projects, ({ parent }) => parent)
  const byArtifactId = Map.groupBy(
    projects,
    ({ artifactDirectory }) => idsOf(artifactDirectory).artifactId,
  )
  const byDirectory = new Map(projects.map((each) => [each.artifactDirectory, each]))
  const members = new Set(
    projects.filter(({ artifactDirectory }) => roots.includes(artifactDirectory)),
  )
  const unmatchedEntriesByProject = new Map<Project, readonly string[]>()
  const matchedProjects = new Set<Project>()
  // The loop also visits the members that it adds.
  for (const project of members) {
    const children = childrenByParent.get(project.artifactDirectory) ?? []
    for (const child of children) members.add(child)
    const parent = byDirectory.get(project.parent ?? '')
    const unmatchedEntries: string[] = []
    for (const module of project.modules) {
      const found =
        findChild(module, children) ??
        findProjectByConvention(module, project, byArtifactId) ??
        (parent && findSibling(module, parent, byArtifactId))
      if (found === undefined) unmatchedEntries.push(module)
      else {
        members.add(found)
        matchedProjects.add(found)
      }
    }
    unmatchedEntriesByProject.set(project, unmatchedEntries)
  }
  // A child's artifactId may differ completely from its directory name, so each unmatched child
  // accounts for one unmatched entry.
  const unknown = [...unmatchedEntriesByProject].flatMap(([{ artifactDirectory }, modules]) => {
    const unmatchedChildren = (childrenByParent.get(artifactDirectory) ?? []).filter(
      (child) => !matchedProjects.has(child),
    )
    return modules.length > unmatchedChildren.length ? { artifactDirectory, modules } : []
  })
  return {
    artifactDirectories: Array.from(members, ({ artifactDirectory }) => artifactDirectory),
    unknown,
  }
}

/** Finds the child whose artifactId is the module's directory name, or ends with `-<name>`. */
function findChild(module: string, children: readonly Project[]): Project | undefined {
  const name = segmentsOf(module).at(-1)
  return (
    children.find(({ artifactDirectory }) => artifactDirectory.endsWith(`/${name}`)) ??
    children.find(({ artifactDirectory }) => artifactDirectory.endsWith(`-${name}`))
  )
}

/**
 * Finds the project for a `<module>` entry, which names a directory and not an artifactId. A
 * promotion cannot be undone, so only conventional names match: for the module `bom` of
 * `crm-parent`, these are `crm-bom` and `bom`.
 */
function findProjectByConvention(
  module: string,
  { artifactDirectory }: Project,
  byArtifactId: ReadonlyMap<string, readonly Project[]>,
): Project | undefined {
  const { groupId, artifactId } = idsOf(artifactDirectory)
  const stem = artifactId.replace(/-(?:parent|root|aggregator|reactor|project|build|pom)$/, '')
  const segments = segmentsOf(module)
  const names = [segments.join('-'), segments.at(-1) ?? '']
  for (const name of [...names.map((each) => `${stem}-${each}`), ...names]) {
    const candidates = byArtifactId.get(name) ?? []
    if (candidates.length === 0) continue
    if (candidates.length === 1) return candidates[0]
    return candidates.find((each) => idsOf(each.artifactDirectory).groupId === groupId)
  }
  return undefined
}

/**
 * Finds a module that inherits from its aggregator's parent, and is named after that: for the
 * module `gson` of `jjwt-extensions`, this is `jjwt-gson` below `jjwt-root`.
 */
function findSibling(
  module: string,
  parent: Project,
  byArtifactId: ReadonlyMap<string, readonly Project[]>,
): Project | undefined {
  const find = (entry: string) => findProjectByConvention(entry, parent, byArtifactId)
  const found = find(module)
  if (found?.parent !== parent.artifactDirectory) return undefined
  return parent.modules.some((entry) => find(entry) === found) ? undefined : found
}

/** Splits a `<module>` entry into directory names. The entry may also be the path of a POM file. */
function segmentsOf(module: string): readonly string[] {
  return module.split(/[/\\]/).filter((segment) => !/^\.{0,2}$|\.xml$/.test(segment))
}
