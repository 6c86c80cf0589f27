/** Which artifacts of one version were built together. Pure. */
import { idsOf } from '../../policy/access/scope.ts'

/** An artifact, by its directory, with what its POM says of the build. */
export type Project = {
  readonly artifactDirectory: string
  /** The directory of its parent, if that has the same version. */
  readonly parent: string | undefined
  /** The entries of `<modules>`: directories of the source tree. */
  readonly modules: readonly string[]
}

/**
 * Entries of the `<modules>` of the artifact in `artifactDirectory` that no artifact is known to
 * be.
 */
export type UnknownModules = {
  readonly artifactDirectory: string
  readonly modules: readonly string[]
}

/** The `roots` with all projects that inherit from them or are their modules, at any depth. */
export function reactorOf(
  roots: readonly string[],
  projects: readonly Project[],
): {
  readonly artifactDirectories: readonly string[]
  readonly unknown: readonly UnknownModules[]
} {
  const childrenOf = Map.groupBy(projects, ({ parent }) => parent)
  const byName = Map.groupBy(
    projects,
    ({ artifactDirectory }) => idsOf(artifactDirectory).artifactId,
  )
  const members = new Set(
    projects.filter(({ artifactDirectory }) => roots.includes(artifactDirectory)),
  )
  const unmatched = new Map<Project, readonly string[]>()
  const matched = new Set<Project>()
  // The loop also visits what it adds.
  for (const project of members) {
    const children = childrenOf.get(project.artifactDirectory) ?? []
    for (const child of children) members.add(child)
    const others: string[] = []
    for (const module of project.modules) {
      const found = childNamed(module, children) ?? projectNamed(module, project, byName)
      if (found === undefined) others.push(module)
      else for (const set of [members, matched]) set.add(found)
    }
    unmatched.set(project, others)
  }
  // A child may be named quite unlike its directory, so each explains one entry.
  const unknown = [...unmatched].flatMap(([{ artifactDirectory }, modules]) => {
    const spare = (childrenOf.get(artifactDirectory) ?? []).filter((child) => !matched.has(child))
    return modules.length > spare.length ? { artifactDirectory, modules } : []
  })
  return {
    artifactDirectories: Array.from(members, ({ artifactDirectory }) => artifactDirectory),
    unknown,
  }
}

function childNamed(module: string, children: readonly Project[]): Project | undefined {
  const name = segmentsOf(module).at(-1)
  return (
    children.find(({ artifactDirectory }) => artifactDirectory.endsWith(`/${name}`)) ??
    children.find(({ artifactDirectory }) => artifactDirectory.endsWith(`-${name}`))
  )
}

/**
 * A POM names the directory of a module, not its artifactId. A promotion is final, so only the
 * usual names count: for `bom` below `crm-parent` these are `crm-bom` and `bom`.
 */
function projectNamed(
  module: string,
  { artifactDirectory }: Project,
  byName: ReadonlyMap<string, readonly Project[]>,
): Project | undefined {
  const { groupId, artifactId } = idsOf(artifactDirectory)
  const stem = artifactId.replace(/-(?:parent|root|aggregator|reactor|project|build|pom)$/, '')
  const segments = segmentsOf(module)
  const names = [segments.join('-'), segments.at(-1) ?? '']
  for (const name of [...names.map((each) => `${stem}-${each}`), ...names]) {
    const named = byName.get(name) ?? []
    const inGroup = named.find((each) => idsOf(each.artifactDirectory).groupId === groupId)
    if (named.length > 0) return inGroup ?? (named.length === 1 ? named[0] : undefined)
  }
  return undefined
}

/** An entry may also be the path of a POM. */
function segmentsOf(module: string): readonly string[] {
  return module.split(/[/\\]/).filter((segment) => !/^\.{0,2}$|\.xml$/.test(segment))
}
