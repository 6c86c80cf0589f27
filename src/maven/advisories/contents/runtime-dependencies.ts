/** Resolves the transitive runtime dependencies of a POM, using only stored POMs. */

import { assert } from '../../../base/assert.ts'
import { faultIn, needsPom } from '../../dependencies/class-path.ts'
import { type Dependency, fileOf } from '../../dependencies/dependency.ts'
import { resolveTree, type TreeNode } from '../../dependencies/dependency-tree.ts'
import type { DescriptorSource } from '../../dependencies/descriptors.ts'
import type { PomFault } from '../../dependencies/effective-poms.ts'
import type { ModuleRequest } from '../../dependencies/gradle-module.ts'
import { scopesOf } from '../../dependencies/scopes.ts'
import { type Coordinates, formatGav, type Gav, parseGav } from '../../model/coordinates.ts'
import { baseVersionOf, isSnapshot } from '../../model/version.ts'
import { joinPlaces, NOT_HERE, type OnStep, type WithPlaces } from './analysis.ts'
import { isIndexable, isSameArtifact } from './names.ts'
import type { StoredLibraries } from './stored-libraries.ts'

export type RuntimeDependency = WithPlaces<{
  readonly file: Coordinates
  /** `g:a:v` of each ancestor, starting with the direct dependency. See `CHAIN_END_STEPS`. */
  readonly chain: readonly string[]
  /** Runtime dependencies declared in this dependency's POM. */
  readonly declared: readonly Gav[]
  /**
   * The places (repositories and groupIds) that a caller must be allowed to read to see `declared`.
   */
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

/** What a version's files reveal of the tool that has built it. */
export type BuildTool = {
  /** Runtime requests in the Gradle module metadata. Undefined unless Gradle built the version. */
  readonly gradle?: readonly ModuleRequest[] | undefined
  readonly isMaven4?: boolean
}

const RUNTIME_SCOPES = ['compile', 'runtime']

/**
 * Steps that are kept at each end of a long chain, with `…` between them. The index stores a chain
 * for each dependency, so whole chains would grow with the square of a tree's depth. Real trees are
 * rarely half as deep as both ends together.
 */
const CHAIN_END_STEPS = 10

/**
 * Resolves the dependencies of `project`, given its POM. Unlike class path resolution, it records
 * anything missing as a gap and continues.
 */
export async function resolveRuntimeDependencies(
  libraries: StoredLibraries,
  project: Gav,
  pom: Uint8Array,
  { gradle: requests = [], isMaven4 }: BuildTool,
  onStep?: OnStep,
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
    { ...effective, dependencies: direct, isMaven4 },
    recordLookups(libraries.descriptors, requested, onStep),
  )
  const inherited = [...requested].flatMap((name) => [...(libraries.poms.sources.get(name) ?? [])])
  const consulted = [...new Set([...effective.sources, ...requested, ...inherited])]
    .filter((name) => name !== own)
    .map(parseGav)
  if (!tree.ok) {
    const allGaps = [...gaps, { text: tree.error }]
    return { dependencies: [], gaps: allGaps, missingPoms, changing: [], consulted }
  }

  const placesDownTo = createPlacesLookup(libraries, ownPlaces)
  const scopes = scopesOf(tree.value)
  const atRuntime = tree.value.filter((it) => RUNTIME_SCOPES.includes(scopes.get(it) ?? ''))
  for (const conflict of atRuntime) {
    const node = conflict.winner ?? conflict.nodes[0]
    if (node === undefined) continue
    const fault = faultIn(conflict) ?? ignoredPomFault(node) ?? coordinatesFault(node.dependency)
    if (fault === undefined) continue
    gaps.push({ text: fault.detail, places: placesDownTo(node) })
    if (fault.missing !== undefined) missingPoms.push(fault.missing)
  }

  const chainDownTo = createChainLookup()
  const dependencies = atRuntime
    .flatMap(({ winner }) => winner ?? [])
    .filter(({ dependency }) => isIndexable(dependency))
    .map((node) => toRuntimeDependency(node, chainDownTo(node.parent), placesDownTo))
  const changing = dependencies
    .filter(({ file }) => isSnapshot(file.version))
    .map(({ file }) => `${file.artifactId}:${file.version}`)
  return { dependencies, gaps, missingPoms, changing, consulted }
}

/** Returns the places of all POMs from the project down to `node`, including the node's POM. */
type PlacesLookup = (node: TreeNode | undefined) => string | undefined

function createPlacesLookup(
  libraries: StoredLibraries,
  projectPlaces: string | undefined,
): PlacesLookup {
  const placesByNode = new Map<TreeNode, string | undefined>()
  const placesDownTo: PlacesLookup = (node) => {
    if (node === undefined) return projectPlaces
    if (!placesByNode.has(node)) {
      const sources = libraries.poms.sources.get(formatGav(node.dependency)) ?? []
      placesByNode.set(node, joinPlaces(placesDownTo(node.parent), libraries.placesOf(sources)))
    }
    return placesByNode.get(node)
  }
  return placesDownTo
}

/** Creates a function that returns the chain from a direct dependency down to a node. */
function createChainLookup() {
  const chains = new Map<TreeNode, readonly string[]>()
  const chainDownTo = (node: TreeNode | undefined): readonly string[] => {
    if (node === undefined) return []
    const chain =
      chains.get(node) ?? abbreviated([...chainDownTo(node.parent), formatGav(node.dependency)])
    chains.set(node, chain)
    return chain
  }
  return chainDownTo
}

function abbreviated(chain: readonly string[]): readonly string[] {
  if (chain.length <= 2 * CHAIN_END_STEPS + 1) return chain
  return [...chain.slice(0, CHAIN_END_STEPS), '…', ...chain.slice(-CHAIN_END_STEPS)]
}

function toRuntimeDependency(
  node: TreeNode,
  chain: readonly string[],
  placesDownTo: PlacesLookup,
): RuntimeDependency {
  const { dependency, descriptor, parent, range } = node
  const file = { ...fileOf(dependency), version: baseVersionOf(dependency.version) }
  // The declaring POM does not reveal which version a range resolves to, so the caller must also be
  // allowed to read that version's POM.
  const places = placesDownTo(range === undefined ? parent : node)
  const declared = descriptor.dependencies.filter((it) => isAtRuntime(it) && !it.isOptional)
  return { file, chain, places, declared, placesBelow: placesDownTo(node) }
}

/** Wraps `descriptors` so that each version and range that is looked up is added to `requested`. */
function recordLookups(
  descriptors: DescriptorSource,
  requested: Set<string>,
  onStep: OnStep | undefined,
): DescriptorSource {
  return {
    async of(dependency) {
      requested.add(formatGav(dependency))
      await onStep?.()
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

/** Returns the dependencies that the Gradle module metadata declares and the POM does not. */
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
