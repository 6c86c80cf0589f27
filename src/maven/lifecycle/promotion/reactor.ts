/** Matches the `<modules>` entries of POMs with the artifacts of one version. No I/O. */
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

/** The projects that one POM's `<modules>` entries name, and the entries that name none. */
type Listed<P> = { readonly found: readonly P[]; readonly unmatched: readonly string[] }

/** Returns the projects with this artifactId that may be modules of `aggregator`. */
type Candidates<P> = (aggregator: P, artifactId: string) => readonly P[]

/**
 * Matches each project's entries. A project that does not inherit from its aggregator matches only
 * if `mayBeModule` accepts it.
 */
export function matchModules<P extends Project>(
  projects: readonly P[],
  mayBeModule: (aggregator: P, module: P) => boolean,
): ReadonlyMap<P, Listed<P>> {
  const childrenByParent = Map.groupBy(projects, ({ parent }) => parent)
  const byArtifactId = Map.groupBy(
    projects,
    ({ artifactDirectory }) => idsOf(artifactDirectory).artifactId,
  )
  const byDirectory = new Map(projects.map((each) => [each.artifactDirectory, each]))
  const candidates: Candidates<P> = (aggregator, artifactId) =>
    byArtifactId.get(artifactId)?.filter((each) => mayBeModule(aggregator, each)) ?? []
  const listedBy = (project: P): Listed<P> => {
    const children = childrenByParent.get(project.artifactDirectory) ?? []
    const parent = byDirectory.get(project.parent ?? '')
    const matches = project.modules.map(
      (module) =>
        findChild(module, children) ??
        findProjectByConvention(module, project, candidates) ??
        (parent && findSibling(module, parent, candidates)),
    )
    return {
      found: matches.filter((each) => each !== undefined),
      unmatched: project.modules.filter((_, at) => matches[at] === undefined),
    }
  }
  return new Map(projects.map((project) => [project, listedBy(project)]))
}

/**
 * Returns the entries that match none of the projects. A child's artifactId may differ completely
 * from its directory name, so each unmatched child accounts for one unmatched entry.
 */
export function unknownModulesOf(projects: readonly Project[]): readonly UnknownModules[] {
  const listed = matchModules(projects, () => true)
  const matched = new Set([...listed.values()].flatMap(({ found }) => found))
  const unmatchedChildren = Map.groupBy(
    projects.filter((each) => !matched.has(each)),
    ({ parent }) => parent,
  )
  return [...listed].flatMap(([{ artifactDirectory }, { unmatched: modules }]) =>
    modules.length > (unmatchedChildren.get(artifactDirectory)?.length ?? 0)
      ? { artifactDirectory, modules }
      : [],
  )
}

/** Finds the child whose artifactId is the module's directory name, or ends with `-<name>`. */
function findChild<P extends Project>(module: string, children: readonly P[]): P | undefined {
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
function findProjectByConvention<P extends Project>(
  module: string,
  aggregator: P,
  candidatesOf: Candidates<P>,
): P | undefined {
  const { groupId, artifactId } = idsOf(aggregator.artifactDirectory)
  const stem = artifactId.replace(/-(?:parent|root|aggregator|reactor|project|build|pom)$/, '')
  const segments = segmentsOf(module)
  const names = [segments.join('-'), segments.at(-1) ?? '']
  for (const name of [...names.map((each) => `${stem}-${each}`), ...names]) {
    const candidates = candidatesOf(aggregator, name)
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
function findSibling<P extends Project>(
  module: string,
  parent: P,
  candidatesOf: Candidates<P>,
): P | undefined {
  const find = (entry: string) => findProjectByConvention(entry, parent, candidatesOf)
  const found = find(module)
  if (found?.parent !== parent.artifactDirectory) return undefined
  return parent.modules.some((entry) => find(entry) === found) ? undefined : found
}

/** Splits a `<module>` entry into directory names. The entry may also be the path of a POM file. */
function segmentsOf(module: string): readonly string[] {
  return module.split(/[/\\]/).filter((segment) => !/^\.{0,2}$|\.xml$/.test(segment))
}
