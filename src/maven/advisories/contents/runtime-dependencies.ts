/** Resolves the transitive runtime dependencies of a POM, using only stored POMs. */

import { assert } from '../../../base/assert.ts'
import { faultIn, needsPom } from '../../dependencies/class-path.ts'
import { type Dependency, fileOf } from '../../dependencies/dependency.ts'
import { pathTo, resolveTree, type TreeNode } from '../../dependencies/dependency-tree.ts'
import type { DescriptorSource } from '../../dependencies/descriptors.ts'
import type { PomFault } from '../../dependencies/effective-poms.ts'
import type { ModuleRequest } from '../../dependencies/gradle-module.ts'
import { scopesOf } from '../../dependencies/scopes.ts'
import { type Coordinates, formatGav, type Gav } from '../../model/coordinates.ts'
import { baseVersionOf, isSnapshot } from '../../model/version.ts'
import { joinPlaces, NOT_HERE, type WithPlaces } from './analysis.ts'
import { isIndexable, isSameArtifact, parseGav } from './names.ts'
import type { StoredLibraries } from './stored-libraries.ts'

export type RuntimeDependency = WithPlaces<{
  readonly file: Coordinates
  /** `g:a:v` of each ancestor, starting with the direct dependency. */
  readonly chain: readonly string[]
  /** Runtime dependencies declared in this dependency's POM. */
  readonly declared: readonly Gav[]
  /** The places that a caller must be allowed to read in order to see `declared`. */
  readonly placesBelow: string | undefined
}>

export type RuntimeDependencies = {
  readonly dependencies: readonly RuntimeDependency[]
  readonly gaps: readonly WithPlaces<{ readonly text: string }>[]
  /** The POMs whose absence causes a gap. */
  readonly missingPoms: readonly Gav[]
  /** `artifactId:version` of each SNAPSHOT dependency. */
  readonly changing: readonly string[]
  /** The POMs and ranges on which the result depends. */
  readonly consulted: readonly Gav[]
}

const RUNTIME_SCOPES = ['compile', 'runtime']

/**
 * Resolves the dependencies of `project`, given its POM and the `requests` in its Gradle metadata.
 * Unlike class path resolution, it records anything missing as a gap and continues.
 */
export async function resolveRuntimeDependencies(
  libraries: StoredLibraries,
  project: Gav,
  pom: Uint8Array,
  requests: readonly ModuleRequest[] = [],
): Promise<RuntimeDependencies> {
  const own = formatGav(project)
  const effective = await libraries.poms.of(project, pom)
  assert(effective !== undefined, 'no effective POM was built from the POM that the caller passed')
  const ownPlaces = libraries.placesOf([...effective.sources].filter((name) => name !== own))
  const gaps = effective.faults.map(({ detail }) => ({ text: detail, places: ownPlaces }))
  const missingPoms = effective.faults.flatMap(({ missing }) => missing ?? [])
  const direct = [...effective.dependencies, ...onlyInModule(requests, effective.dependencies)]
  const requested = new Set<string>()
  const tree = await resolveTree(
    { ...effective, dependencies: direct },
    recordLookups(libraries.descriptors, requested),
  )
  const inherited = [...requested].flatMap((name) => [...(libraries.poms.sources.get(name) ?? [])])
  const consulted = [...new Set([...effective.sources, ...requested, ...inherited])]
    .filter((name) => name !== own)
    .map(parseGav)
  if (!tree.ok) {
    const allGaps = [...gaps, { text: tree.error }]
    return { dependencies: [], gaps: allGaps, missingPoms, changing: [], consulted }
  }

  const placesByNode = new Map<TreeNode, string | undefined>()
  /** Returns the places of all POMs from the project down to `node`, including its own POM. */
  const placesBelow = (node: TreeNode | undefined): string | undefined => {
    if (node === undefined) return ownPlaces
    if (!placesByNode.has(node)) {
      const sources = libraries.poms.sources.get(formatGav(node.dependency)) ?? []
      placesByNode.set(node, joinPlaces(placesBelow(node.parent), libraries.placesOf(sources)))
    }
    return placesByNode.get(node)
  }
  const scopes = scopesOf(tree.value)
  const dependencies: RuntimeDependency[] = []
  const changing: string[] = []
  for (const conflict of tree.value) {
    if (!RUNTIME_SCOPES.includes(scopes.get(conflict) ?? '')) continue
    const { winner, nodes } = conflict
    const node = winner ?? nodes[0]
    if (node === undefined) continue
    const { dependency, descriptor, parent, range } = node
    const fault = faultIn(conflict) ?? ignoredPomFault(node) ?? coordinatesFault(dependency)
    if (fault !== undefined) gaps.push({ text: fault.detail, places: placesBelow(node) })
    if (fault?.missing !== undefined) missingPoms.push(fault.missing)

    if (winner === undefined || !isIndexable(dependency)) continue
    const file = { ...fileOf(dependency), version: baseVersionOf(dependency.version) }
    if (isSnapshot(file.version)) changing.push(`${file.artifactId}:${file.version}`)
    const chain = parent ? pathTo(parent).map((it) => formatGav(it.dependency)) : []
    // A range's resolved version is not in the declaring POM, so it needs its own permissions.
    const places = placesBelow(range === undefined ? parent : node)
    const declared = descriptor.dependencies.filter((it) => isAtRuntime(it) && !it.isOptional)
    dependencies.push({ file, chain, places, declared, placesBelow: placesBelow(node) })
  }
  return { dependencies, gaps, missingPoms, changing, consulted }
}

/** Wraps `descriptors` so that each version and range that is looked up is added to `requested`. */
function recordLookups(descriptors: DescriptorSource, requested: Set<string>): DescriptorSource {
  return {
    of(dependency) {
      requested.add(formatGav(dependency))
      return descriptors.of(dependency)
    },
    candidatesFor(dependency) {
      requested.add(formatGav(dependency))
      return descriptors.candidatesFor(dependency)
    },
  }
}

/** Returns an error for a POM that Maven would ignore with a warning. */
function ignoredPomFault(node: TreeNode): PomFault | undefined {
  const { dependency, descriptor } = node
  if (descriptor.warning === undefined || !needsPom(node)) return undefined
  if (!descriptor.isMissing) return { detail: descriptor.warning }
  return { detail: `the POM of ${formatGav(dependency)} is ${NOT_HERE}`, missing: dependency }
}

function coordinatesFault(gav: Gav): PomFault | undefined {
  return isIndexable(gav) ? undefined : { detail: `${formatGav(gav)} has no usable coordinates` }
}

function isAtRuntime({ scope }: Dependency): boolean {
  return RUNTIME_SCOPES.includes(scope || 'compile')
}

function onlyInModule(
  requests: readonly ModuleRequest[],
  inPom: readonly Dependency[],
): Dependency[] {
  return requests
    .filter((it) => it.kind === 'dependency' && isIndexable(it))
    .filter((it) => !inPom.some((other) => isSameArtifact(it, other)))
    .map(({ groupId, artifactId, version, exclusions = [] }) => ({
      groupId,
      artifactId,
      version,
      exclusions,
      ...RUNTIME_JAR,
    }))
}

const RUNTIME_JAR = {
  type: 'jar',
  classifier: '',
  scope: 'runtime',
  isOptional: false,
  systemPath: '',
}
