/**
 * Finds a superset of the versions that Gradle selects. Gradle prefers module metadata to POMs, and
 * the highest requested version to the nearest.
 */
import { formatGa, type Gav } from '../../model/coordinates.ts'
import { type Dependency, dependencyOn } from '../dependency.ts'
import type { Descriptors } from '../descriptors.ts'
import type { EffectivePoms } from '../effective-poms.ts'
import type { Constraint, JvmVariants } from '../gradle-module.ts'
import { isUnknown } from '../needs.ts'
import type { ClosureFiles } from './closure-files.ts'
import { inheritedFrom, walkGraph } from './dependency-graph.ts'
import { compareGradleVersions, gradleRangeOf } from './gradle-versions.ts'

export type GraphParts = {
  readonly files: ClosureFiles
  readonly poms: EffectivePoms
  readonly descriptors: Descriptors
}

/** Versions by `group:artifact`. */
export type Versions = ReadonlyMap<string, string>

export type GradleProject = {
  /** Versions that replace all others, as with `enforcedPlatform` or Spring's plugin. */
  readonly forced?: Versions
  /** Versions that replace lower ones, as with `platform`. */
  readonly lowest?: Versions
  /** Libraries that the project may also use, and that a constraint would then raise. */
  readonly libraries?: Versions
}

/** Limit for selections that never settle. Real graphs need three or four passes. */
const PASSES_MAX = 10

/** Reads the metadata of all requested versions, and returns the versions that may be selected. */
export async function selectedByGradle(
  parts: GraphParts,
  root: Dependency,
  project: GradleProject,
): Promise<readonly Dependency[]> {
  // Gradle resolves each class path alone, so it may compile against a lower version than it runs.
  return [
    ...(await selectOn({ ...parts, isForCompiling: false, rejected: new Map() }, root, project)),
    ...(await selectOn({ ...parts, isForCompiling: true, rejected: new Map() }, root, project)),
  ]
}

type ClassPath = GraphParts & {
  readonly isForCompiling: boolean
  /** The versions and ranges that any module has rejected so far, by `group:artifact`. */
  readonly rejected: Map<string, readonly string[]>
}

async function selectOn(parts: ClassPath, root: Dependency, project: GradleProject) {
  const selected: Dependency[] = []
  let pass = await walk(parts, [root], project, new Map())
  const constrained = [...pass.constrained]
  for (let count = 0; count < PASSES_MAX; count++) {
    const { highest } = pass
    const raised = pass.constrained.filter((each) => raisesLibrary(each, project))
    pass = await walk(parts, [root, ...raised], project, highest)
    selected.push(...pass.nodes)
    constrained.push(...pass.constrained)
    if ([...pass.highest].every(([name, version]) => highest.get(name) === version)) break
  }
  // Gradle may read a version, even a constraint's, before it meets the request for a higher one.
  await walk(parts, [...selected, ...constrained], project, new Map())
  return selected
}

function raisesLibrary(constraint: Gav, { libraries }: GradleProject): boolean {
  const used = libraries?.get(formatGa(constraint))
  return used !== undefined && compareGradleVersions(used, constraint.version) < 0
}

/** Walks the graph with the versions of the previous pass, and finds those for the next. */
async function walk(
  parts: ClassPath,
  roots: readonly Dependency[],
  { forced, lowest, libraries }: GradleProject,
  previous: Versions,
) {
  const highest = new Map<string, string>()
  const allConstraints: Gav[] = []
  const request = (name: string, version: string) =>
    highest.set(name, higher(version, highest.get(name)))
  const nodes = await walkGraph(roots, {
    async versionOf(declared, isRoot) {
      const name = formatGa(declared)
      const managed = isRoot ? undefined : forced?.get(name)
      const wanted = managed ?? (declared.version || previous.get(name) || lowest?.get(name))
      const rejects = parts.rejected.get(name) ?? []
      const version =
        wanted &&
        (await parts.files.exactVersion({ ...declared, version: wanted, rejects }, 'gradle'))
      if (!version) return undefined
      request(name, isRoot ? version : higher(version, lowest?.get(name)))
      const isFixed = managed !== undefined || version !== wanted
      return isFixed ? version : higher(version, previous.get(name))
    },
    async dependenciesOf(node) {
      const { dependencies, constraints } = await requestsOf(parts, node)
      for (const each of [...dependencies, ...constraints]) noteRejects(parts, each)
      for (const constraint of constraints) {
        const { version } = constraint
        if (isUnknown(version) || gradleRangeOf(version)) continue
        request(formatGa(constraint), version)
        allConstraints.push(constraint)
      }
      return dependencies
    },
  })
  const names = new Set(nodes.map(formatGa))
  const applies = (name: string) => !forced?.has(name) && (names.has(name) || libraries?.has(name))
  const constrained = allConstraints.filter((each) => applies(formatGa(each))).map(dependencyOn)
  return { nodes, highest, constrained }
}

function noteRejects({ rejected }: ClassPath, request: Constraint): void {
  if (request.rejects === undefined) return
  const name = formatGa(request)
  rejected.set(name, [...new Set([...(rejected.get(name) ?? []), ...request.rejects])])
}

async function requestsOf(
  { files, poms, descriptors, isForCompiling }: ClassPath,
  node: Dependency,
): Promise<JvmVariants['api']> {
  // Gradle parses the POM, with its parents and BOMs, even if it then uses the module.
  const descriptor = await descriptors.of(node)
  files.reportFault(node, descriptor)
  const module = await files.module(node)
  if (module !== undefined) return isForCompiling ? module.api : module
  if (node.type === 'bom') {
    return { dependencies: [], constraints: (await poms.of(node))?.managed ?? [] }
  }
  const isOnPath = ({ scope }: Dependency) => !isForCompiling || scope !== 'runtime'
  return { dependencies: inheritedFrom(node, descriptor).filter(isOnPath), constraints: [] }
}

function higher(version: string, other: string | undefined): string {
  const isHigher =
    other !== undefined && !gradleRangeOf(other) && compareGradleVersions(other, version) > 0
  return isHigher ? other : version
}
