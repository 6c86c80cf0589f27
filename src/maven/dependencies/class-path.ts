import { err, ok, type Result } from '../../base/result.ts'
import {
  type Coordinates,
  formatCoordinates,
  formatGav,
  type Gav,
  parseCoordinates,
} from '../model/coordinates.ts'
import { fileOf, includesDependencies } from './dependency.ts'
import {
  type Conflict,
  exclusionsBelow,
  pathTo,
  resolveTree,
  type TreeNode,
} from './dependency-tree.ts'
import { Descriptors } from './descriptors.ts'
import { EffectivePoms } from './effective-poms.ts'
import { describeInvalid, isValidGav, type PomSource } from './pom-source.ts'
import type { SystemProperties } from './profile-activation.ts'
import { scopesOf } from './scopes.ts'

export type ClassPath = {
  /** In Maven's order, without the project's own jar. */
  readonly jars: readonly { readonly file: Coordinates; readonly neededBy: readonly string[] }[]
  /** What Maven warns of too. */
  readonly warnings: readonly string[]
}

/** `detail` is a clause that names the artifact, and the way to it. */
export type Unresolvable = { readonly kind: 'unresolvable'; readonly detail: string }

/**
 * The runtime class path of a project, as `mvn dependency:build-classpath -DincludeScope=runtime`
 * has it. Dependencies for tests take part in the choice of versions as far as their POMs can be
 * read; a fault counts only where it leaves the class path unknown. Rejects when the source does.
 */
export async function resolveClassPath(
  gav: Gav,
  source: PomSource,
  system: SystemProperties,
): Promise<Result<ClassPath, Unresolvable>> {
  const poms = new EffectivePoms(source, system)
  const project = await poms.of(gav)
  if (project === undefined)
    return refuse(`${formatGav(gav)} has no POM: deploy it together with a POM`)
  if (project.faults[0] !== undefined) return refuse(project.faults[0])
  const tree = await resolveTree(project, new Descriptors(poms, source))
  if (!tree.ok) return refuse(tree.error)
  const scopes = scopesOf(tree.value)
  const needed = tree.value.filter((it) => ['compile', 'runtime'].includes(scopes.get(it) ?? ''))
  const [fault] = needed.flatMap((conflict) => faultIn(conflict) ?? [])
  if (fault !== undefined) return refuse(fault)
  const nodes = inPreorder(needed.flatMap(({ winner }) => winner ?? []))
  const files = nodes.map((node) => ({ file: fileOf(node.dependency), neededBy: namesAbove(node) }))
  return ok({
    jars: files.filter(({ file }) => file.extension === 'jar'),
    warnings: nodes
      .flatMap((node) => (needsPom(node) && node.descriptor.warning) || [])
      .map((warning) => `${warning}, so its dependencies are ignored, as in Maven`),
  })
}

/** ` (needed by a → b)`, or nothing for a dependency of the project itself. */
export function describeWay(neededBy: readonly string[]): string {
  return neededBy.length === 0 ? '' : ` (needed by ${neededBy.join(' → ')})`
}

/** Why the artifact, or what lies below it, is not known. */
export function faultIn({ nodes, winner }: Conflict): string | undefined {
  if (winner === undefined) return describeRanges(nodes)
  const { dependency, descriptor } = winner
  const way = namesAbove(winner)
  const name = formatCoordinates(fileOf(dependency))
  if (!isValidGav(dependency) || name.includes('${') || !parseCoordinates(name).ok) {
    return describeInvalid(name) + describeWay(way)
  }
  if (descriptor.fault === undefined || !needsPom(winner)) return undefined
  const isNamed = descriptor.fault.includes(formatGav(dependency))
  return descriptor.fault + describeWay(isNamed ? way : [...way, formatGav(dependency)])
}

function describeRanges(nodes: readonly TreeNode[]): string {
  const { groupId, artifactId } = nodes[0]?.dependency ?? {}
  const ranges = nodes.flatMap((node) =>
    node.range ? node.range + describeWay(namesAbove(node)) : [],
  )
  return `no available version of ${groupId}:${artifactId} matches ${ranges.join(' and ')}`
}

/** Whether anything that its POM declares could be on the class path. */
export function needsPom(node: TreeNode): boolean {
  const excludesAll = exclusionsBelow(node).some(
    (it) => it.groupId === '*' && it.artifactId === '*',
  )
  return !excludesAll && !includesDependencies(node.dependency)
}

function namesAbove({ parent }: TreeNode): readonly string[] {
  return parent === undefined ? [] : pathTo(parent).map(({ dependency }) => formatGav(dependency))
}

/** Each artifact is followed by those below it, in the order of their declarations. */
function inPreorder(nodes: readonly TreeNode[]): readonly TreeNode[] {
  const placed = nodes.map((node) => ({ node, place: pathTo(node).map((it) => it.position) }))
  return placed.sort((a, b) => comparePlaces(a.place, b.place)).map(({ node }) => node)
}

function comparePlaces(these: readonly number[], those: readonly number[]): number {
  const at = these.findIndex((position, level) => position !== those[level])
  return at < 0 ? these.length - those.length : (these[at] ?? 0) - (those[at] ?? -1)
}

export function refuse(detail: string): Result<never, Unresolvable> {
  return err({ kind: 'unresolvable', detail })
}
