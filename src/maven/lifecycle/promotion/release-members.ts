/**
 * Defines which artifacts of one version form a release, for every command with `--modules`. It
 * does not matter which of them is named. No I/O.
 */
import { parentOf } from '../../model/selector.ts'
import { PAUSE_MS_MAX } from '../../write/deploy/replacement.ts'
import { matchModules, type Project } from './reactor.ts'

/** An artifact, with what its POM names in the same version, and who deployed it when. */
export type DeployedProject = Project & {
  /** The directories of what a parent or BOM manages. */
  readonly managed: readonly string[]
  /** The directory of the implementation, if this is the marker of a Gradle plugin. */
  readonly plugins: readonly string[]
  readonly publisher: string
  readonly timeMs: number
}

/**
 * Longest time between two modules that only a POM joins. It allows for a job that is repeated on
 * the next morning, and keeps apart the teams that share a token and a parent's version.
 */
const RELEASE_MS_MAX = 24 * 60 * 60_000

type Link = readonly [DeployedProject, DeployedProject]

/** Returns the `roots`, and then the other modules of their releases, nearest first. */
export function releaseOf(
  roots: readonly string[],
  projects: readonly DeployedProject[],
): readonly DeployedProject[] {
  const links = [...linksOfPoms(projects), ...linksOfDeploys(projects)]
  const neighbours = Map.groupBy([...links, ...links.map(([a, b]): Link => [b, a])], ([a]) => a)
  const members = new Set(projects.filter((each) => roots.includes(each.artifactDirectory)))
  // The loop also visits the members that it adds.
  for (const member of members) {
    for (const [, other] of neighbours.get(member) ?? []) members.add(other)
  }
  return [...members]
}

function* linksOfPoms(projects: readonly DeployedProject[]): Generator<Link> {
  const byDirectory = new Map(projects.map((each) => [each.artifactDirectory, each]))
  const at = (directories: readonly string[]) =>
    directories.flatMap((each) => byDirectory.get(each) ?? [])
  for (const [project, { found }] of matchModules(projects, mayBeModuleOf)) {
    const parent = byDirectory.get(project.parent ?? '')
    if (parent !== undefined && mayBeModuleOf(parent, project)) yield [parent, project]
    const managed = at(project.managed).filter((each) => mayBeModuleOf(project, each))
    // A marker's groupId is the plugin's id, which can be anything.
    const plugins = at(project.plugins).filter((each) => isPublishedWith(project, each))
    for (const other of [...found, ...managed, ...plugins]) yield [project, other]
  }
}

/** Joins what one publisher has deployed to one groupId without a long pause. */
function* linksOfDeploys(projects: readonly DeployedProject[]): Generator<Link> {
  const lastByKey = new Map<string, DeployedProject>()
  for (const project of projects.toSorted((a, b) => a.timeMs - b.timeMs)) {
    const key = `${parentOf(project.artifactDirectory)}:${project.publisher}`
    const last = lastByKey.get(key)
    if (last !== undefined && project.timeMs - last.timeMs < PAUSE_MS_MAX) yield [last, project]
    lastByKey.set(key, project)
  }
}

function mayBeModuleOf(pom: DeployedProject, module: DeployedProject): boolean {
  const isInGroup = module.artifactDirectory.startsWith(`${parentOf(pom.artifactDirectory)}/`)
  return isInGroup && isPublishedWith(pom, module)
}

function isPublishedWith(a: DeployedProject, b: DeployedProject): boolean {
  return a.publisher === b.publisher && Math.abs(a.timeMs - b.timeMs) < RELEASE_MS_MAX
}
