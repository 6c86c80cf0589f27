/** The transitive runtime dependencies of a POM, as far as the stored POMs tell. */
import { assert } from '../../../base/assert.ts'
import { faultIn, needsPom } from '../../dependencies/class-path.ts'
import { type Dependency, fileOf } from '../../dependencies/dependency.ts'
import { pathTo, resolveTree, type TreeNode } from '../../dependencies/dependency-tree.ts'
import type { DescriptorSource } from '../../dependencies/descriptors.ts'
import type { ModuleRequest } from '../../dependencies/gradle-module.ts'
import { scopesOf } from '../../dependencies/scopes.ts'
import { type Coordinates, formatGav, type Gav } from '../../model/coordinates.ts'
import { baseVersionOf, isSnapshot } from '../../model/version.ts'
import { joinPlaces, type Placed } from './analysis.ts'
import { isIndexable, isSameArtifact, parseGav } from './names.ts'
import type { StoredLibraries } from './stored-libraries.ts'

export type RuntimeDependency = Placed<{
  readonly file: Coordinates
  /** `g:a:v` of those above it, from the direct dependency down. */
  readonly chain: readonly string[]
  /** What its own POM asks for at run time, and who may know that. */
  readonly declared: readonly Gav[]
  readonly placesBelow: string | undefined
}>

export type RuntimeDependencies = {
  readonly dependencies: readonly RuntimeDependency[]
  readonly gaps: readonly Placed<{ readonly text: string }>[]
  /** `artifactId:version` of SNAPSHOTs. */
  readonly changing: readonly string[]
  /** The POMs and ranges on which the result depends. */
  readonly consulted: readonly Gav[]
}

const AT_RUNTIME = ['compile', 'runtime']

/**
 * Unlike a class path, it goes on past whatever is missing. `pom` is that of `project` itself, and
 * `requests` those of its Gradle metadata.
 */
export async function runtimeDependenciesOf(
  libraries: StoredLibraries,
  project: Gav,
  pom: Uint8Array,
  requests: readonly ModuleRequest[] = [],
): Promise<RuntimeDependencies> {
  const own = formatGav(project)
  const effective = await libraries.poms.of(project, pom)
  assert(effective !== undefined, 'no effective POM was built from the POM that the caller passed')
  const ownPlaces = libraries.placesOf([...effective.sources].filter((name) => name !== own))
  const gaps = effective.faults.map((text) => ({ text, places: ownPlaces }))
  const direct = [...effective.dependencies, ...onlyInModule(requests, effective.dependencies)]
  const requested = new Set<string>()
  const tree = await resolveTree(
    { ...effective, dependencies: direct },
    recording(libraries.descriptors, requested),
  )
  const inherited = [...requested].flatMap((name) => [...(libraries.poms.sources.get(name) ?? [])])
  const consulted = [...new Set([...effective.sources, ...requested, ...inherited])]
    .filter((name) => name !== own)
    .map(parseGav)
  if (!tree.ok)
    return { dependencies: [], gaps: [...gaps, { text: tree.error }], changing: [], consulted }

  const below = new Map<TreeNode | undefined, string | undefined>([[undefined, ownPlaces]])
  const placesBelow = (node: TreeNode | undefined): string | undefined => {
    if (node !== undefined && !below.has(node)) {
      const sources = libraries.poms.sources.get(formatGav(node.dependency)) ?? []
      below.set(node, joinPlaces(placesBelow(node.parent), libraries.placesOf(sources)))
    }
    return below.get(node)
  }
  const scopes = scopesOf(tree.value)
  const dependencies: RuntimeDependency[] = []
  const changing: string[] = []
  for (const conflict of tree.value) {
    if (!AT_RUNTIME.includes(scopes.get(conflict) ?? '')) continue
    const { winner, nodes } = conflict
    const node = winner ?? nodes[0]
    if (node === undefined) continue
    const { dependency, descriptor, parent, range } = node
    const warning = descriptor.warning?.replace(/^(.*) has no POM$/, 'the POM of $1 is not here')
    const text =
      faultIn(conflict) ?? (needsPom(node) ? warning : undefined) ?? faultOfName(dependency)
    if (text !== undefined) gaps.push({ text, places: placesBelow(node) })

    if (winner === undefined || !isIndexable(dependency)) continue
    const file = { ...fileOf(dependency), version: baseVersionOf(dependency.version) }
    if (isSnapshot(file.version)) changing.push(`${file.artifactId}:${file.version}`)
    const chain = parent ? pathTo(parent).map((it) => formatGav(it.dependency)) : []
    // What a range resolves to is not in the POM that declares it.
    const places = placesBelow(range === undefined ? parent : node)
    const declared = descriptor.dependencies.filter((it) => isAtRuntime(it) && !it.isOptional)
    dependencies.push({ file, chain, places, declared, placesBelow: placesBelow(node) })
  }
  return { dependencies, gaps, changing, consulted }
}

/** Adds each version and range that is looked up to `requested`. */
function recording(descriptors: DescriptorSource, requested: Set<string>): DescriptorSource {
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

function faultOfName(gav: Gav): string | undefined {
  return isIndexable(gav) ? undefined : `${formatGav(gav)} has no usable coordinates`
}

function isAtRuntime({ scope }: Dependency): boolean {
  return AT_RUNTIME.includes(scope || 'compile')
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
