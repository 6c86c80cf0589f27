import { err, ok, type Result } from '../../base/result.ts'
import {
  type Coordinates,
  formatCoordinates,
  formatGa,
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
import { EffectivePoms, type PomFault } from './effective-poms.ts'
import { describeInvalid, isValidGav, type PomSource } from './pom-source.ts'
import type { SystemProperties } from './profile-activation.ts'
import { scopesOf } from './scopes.ts'

export type ClassPath = {
  /** The jars in Maven's order, without the project's own jar. */
  readonly jars: readonly { readonly file: Coordinates; readonly neededBy: readonly string[] }[]
  /** Problems that Maven also reports as warnings. */
  readonly warnings: readonly string[]
}

/**
 * A class path error. `detail` is a clause that names the artifact and the dependency path to it.
 */
export type Unresolvable = PomFault & { readonly kind: 'unresolvable' }

/**
 * Resolves a project's runtime class path, with the same result as `mvn dependency:build-classpath
 * -DincludeScope=runtime`. Test dependencies also take part in version mediation, but an unreadable
 * POM is an error only if its artifact is on the runtime class path. Rejects if `source` rejects.
 */
export async function resolveClassPath(
  gav: Gav,
  source: PomSource,
  system: SystemProperties,
  isMaven4 = false,
): Promise<Result<ClassPath, Unresolvable>> {
  const poms = new EffectivePoms(source, system)
  const project = await poms.ofProject(gav)
  if (project === undefined) {
    return refuse(`${formatGav(gav)} has no POM: deploy it together with a POM`)
  }
  if (project.faults[0] !== undefined) return err({ ...project.faults[0], kind: 'unresolvable' })
  const tree = await resolveTree({ ...project, isMaven4 }, new Descriptors(poms, source))
  if (!tree.ok) return refuse(tree.error)
  const scopes = scopesOf(tree.value)
  const needed = tree.value.filter((conflict) => {
    const scope = scopes.get(conflict)
    return scope === 'compile' || scope === 'runtime'
  })
  const [fault] = needed.flatMap((conflict) => faultIn(conflict) ?? [])
  if (fault !== undefined) return err({ ...fault, kind: 'unresolvable' })
  const nodes = inPreorder(needed.flatMap(({ winner }) => winner ?? []))
  const files = nodes.map((node) => ({
    file: fileOf(node.dependency),
    neededBy: ancestorNames(node),
  }))
  return ok({
    jars: files.filter(({ file }) => file.extension === 'jar'),
    warnings: nodes
      .filter(needsPom)
      .flatMap((node) => node.descriptor.warning || [])
      .map((warning) => `${warning}, so its dependencies are ignored, as in Maven`),
  })
}

/** Returns ` (needed by a → b)`, or an empty string for a direct dependency. */
export function describeNeededBy(neededBy: readonly string[]): string {
  return neededBy.length === 0 ? '' : ` (needed by ${neededBy.join(' → ')})`
}

/** Returns the reason why the artifact or its dependencies cannot be resolved, if there is one. */
export function faultIn({ nodes, winner }: Conflict): PomFault | undefined {
  if (winner === undefined) return { detail: describeRanges(nodes) }
  const { dependency, descriptor } = winner
  const name = formatCoordinates(fileOf(dependency))
  if (!isValidGav(dependency) || name.includes('${') || !parseCoordinates(name).ok) {
    return { detail: describeInvalid(name) + describeNeededBy(ancestorNames(winner)) }
  }
  const { fault } = descriptor
  if (fault === undefined || !needsPom(winner)) return undefined
  const ancestors = ancestorNames(winner)
  // End the path with the artifact itself, unless that would repeat its coordinates.
  const isNamed = fault.detail.includes(formatGav(dependency))
  const neededBy = isNamed ? ancestors : [...ancestors, formatGav(dependency)]
  return { ...fault, detail: fault.detail + describeNeededBy(neededBy) }
}

function describeRanges(nodes: readonly TreeNode[]): string {
  const name = nodes[0] && formatGa(nodes[0].dependency)
  const ranges = nodes.flatMap((node) =>
    node.range ? node.range + describeNeededBy(ancestorNames(node)) : [],
  )
  return `no available version of ${name} matches ${ranges.join(' and ')}`
}

/** Reports whether the dependencies in the node's POM can be on the class path. */
export function needsPom(node: TreeNode): boolean {
  const excludesAll = exclusionsBelow(node).some(
    ({ groupId, artifactId }) => groupId === '*' && artifactId === '*',
  )
  return !excludesAll && !includesDependencies(node.dependency)
}

function ancestorNames({ parent }: TreeNode): readonly string[] {
  return parent === undefined ? [] : pathTo(parent).map(({ dependency }) => formatGav(dependency))
}

/** Sorts nodes depth-first: each artifact is followed by its dependencies, in declaration order. */
function inPreorder(nodes: readonly TreeNode[]): readonly TreeNode[] {
  const keyed = nodes.map((node) => ({
    node,
    positions: pathTo(node).map(({ position }) => position),
  }))
  return keyed.sort((a, b) => comparePositions(a.positions, b.positions)).map(({ node }) => node)
}

/** Compares two paths level by level. A path sorts before the paths that extend it. */
function comparePositions(left: readonly number[], right: readonly number[]): number {
  for (const [level, position] of left.entries()) {
    const other = right[level]
    if (other === undefined) break
    if (position !== other) return position - other
  }
  return left.length - right.length
}

export function refuse(detail: string): Result<never, Unresolvable> {
  return err({ kind: 'unresolvable', detail })
}
