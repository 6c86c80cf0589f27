/**
 * Walks dependency graphs before mediation. Unlike `resolveTree`, build tools also read the POMs
 * below the versions that lose a conflict, and fail if they are denied one.
 */
import { formatGa } from '../../model/coordinates.ts'
import { conflictKey, type Dependency, type Exclusion, isExcluded } from '../dependency.ts'
import type { Descriptor } from '../descriptors.ts'
import type { ModuleDependency } from '../gradle-module.ts'

export type GraphRules = {
  /** Returns the exact version to visit for a declaration, or undefined to leave it out. */
  versionOf(declared: Dependency, isRoot: boolean): Promise<string | undefined>
  dependenciesOf(node: Dependency): Promise<readonly Dependency[]>
}

/** Returns all reachable versions, each with the exclusions that all paths to it share. */
export async function walkGraph(
  roots: readonly Dependency[],
  rules: GraphRules,
): Promise<readonly Dependency[]> {
  const nodes = new Map<string, Dependency>()
  const visit = async (declared: Dependency, isRoot: boolean): Promise<readonly Dependency[]> => {
    const version = await rules.versionOf(declared, isRoot)
    if (version === undefined) return []
    const key = nodeKey({ ...declared, version })
    const earlier = nodes.get(key)?.exclusions
    const exclusions = earlier ? sharedBy(earlier, declared.exclusions) : declared.exclusions
    // A version is visited again only if this path excludes less, so cycles end.
    if (exclusions.length === earlier?.length) return []
    const node = { ...declared, version, exclusions }
    nodes.set(key, node)
    return (await rules.dependenciesOf(node))
      .filter((child) => !isExcluded(child, exclusions))
      .map((child) => ({ ...child, exclusions: [...exclusions, ...child.exclusions] }))
  }
  for (let level = roots; level.length > 0;) {
    const isRoot = level === roots
    level = (await Promise.all(level.map((each) => visit(each, isRoot)))).flat()
  }
  return [...nodes.values()]
}

/** Identifies a node. Each optional feature of a Gradle module has its own dependencies. */
export function nodeKey(node: ModuleDependency): string {
  return `${conflictKey(node)}:${node.version}:${node.capabilities ?? ''}`
}

function sharedBy(left: readonly Exclusion[], right: readonly Exclusion[]): readonly Exclusion[] {
  const names = new Set(right.map(formatGa))
  return left.filter((each) => names.has(formatGa(each)))
}

/** Reports whether a dependency is on the runtime class path of the POM that declares it. */
export function isAtRuntime({ scope }: Dependency): boolean {
  return !['test', 'provided', 'system'].includes(scope)
}

/** Returns the dependencies that a consumer inherits, or the target of a relocation. */
export function inheritedFrom(node: Dependency, { dependencies, relocation }: Descriptor) {
  if (relocation !== undefined) return [{ ...node, ...relocation }]
  return dependencies.filter((each) => isAtRuntime(each) && !each.isOptional)
}
