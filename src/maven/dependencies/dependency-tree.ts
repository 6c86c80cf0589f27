/**
 * Dependency mediation (nearest wins): chooses one version of each artifact, with the result of
 * Maven 3's resolver.
 *
 * Rule 1: the declaration nearest to the project wins; of equally near ones the first, and of two
 * in one POM the higher version. Only the dependencies of winners are followed.
 * Rule 2: a winner's version lies in all ranges that are declared for its artifact.
 * Rule 3: a relocated artifact competes with the one that it was moved to.
 * Rule 4: only the project's dependency management applies, and overrides all below the project.
 *
 * Maven collects the whole tree and then removes the losers. This walks it level by level, which
 * reads far fewer POMs. Ranges and relocations further down can change a choice that was made
 * above them, so the walk is repeated with those of the last one until they stay the same.
 */
import { err, ok, type Result } from '../../base/result.ts'
import { compareVersions } from '../model/version.ts'
import { parseVersionRange } from '../model/version-range.ts'
import {
  conflictKey,
  type Dependency,
  type Exclusion,
  includesDependencies,
  isExcluded,
} from './dependency.ts'
import { type Descriptor, type DescriptorSource, NO_POM } from './descriptors.ts'
import type { EffectivePom } from './effective-poms.ts'

/** One declaration of an artifact: in the project, or in the POM of a winner. */
export type TreeNode = {
  /** Managed and relocated. It has one version, unless `isEligible` is false. */
  readonly dependency: Dependency
  /** Undefined for the project's own dependencies. */
  readonly parent: TreeNode | undefined
  /** The range that was declared, if any. */
  readonly range: string | undefined
  /** Whether it has a version that lies in all ranges. */
  readonly isEligible: boolean
  readonly isScopeManaged: boolean
  /** Its place among the declarations of its parent. */
  readonly position: number
  /** The conflict keys of the coordinates that were relocated to these. */
  readonly formerKeys: readonly string[]
  readonly descriptor: Descriptor
}

/** All declarations of one artifact, nearest first. Without a winner its ranges have no version. */
export type Conflict = { readonly nodes: TreeNode[]; winner: TreeNode | undefined }

/** The largest applications have a fifth of this. */
const ARTIFACTS_MAX = 2_000

/** Some twenty for each artifact; more are a POM that was made to be slow. */
const DECLARATIONS_MAX = 50_000

/** A second walk is rare, and a third nearly unknown; ranges that undo each other end here. */
const WALKS_MAX = 10

/** An artifact moves once or twice; relocations that lead back end here. */
const RELOCATIONS_MAX = 10

/** The conflicts of all scopes, in the order of their first declarations, level by level. */
export async function resolveTree(
  project: EffectivePom,
  descriptors: DescriptorSource,
): Promise<Result<readonly Conflict[], string>> {
  const aliases = new Map<string, string>()
  let ranges: Ranges = new Map()
  for (let count = 0; count < WALKS_MAX; count++) {
    const walk = new Walk({ project, descriptors, aliases, ranges })
    const conflicts = await walk.run()
    if (!conflicts.ok) return conflicts
    const found = rangesIn(conflicts.value)
    const isSettled =
      !walk.hasNewAliases && JSON.stringify([...found]) === JSON.stringify([...ranges])
    if (isSettled) return ok([...conflicts.value.values()])
    ranges = found
  }
  const names = [...ranges.keys()].map((key) => key.split(':', 2).join(':')).join(', ')
  return err(
    `the version ranges of ${names} depend on each other: declare exact versions for these artifacts`,
  )
}

/** Keyed by the key of the conflict. */
type Ranges = ReadonlyMap<string, readonly string[]>

function rangesIn(conflicts: ReadonlyMap<string, Conflict>): Ranges {
  const all = [...conflicts].map(
    ([key, { nodes }]) => [key, [...new Set(nodes.flatMap(({ range }) => range ?? []))]] as const,
  )
  return new Map(all.filter(([, ranges]) => ranges.length > 0))
}

type WalkOptions = {
  readonly project: EffectivePom
  readonly descriptors: DescriptorSource
  /** From the key of a relocated artifact to that of its conflict. The walk adds to them. */
  readonly aliases: Map<string, string>
  readonly ranges: Ranges
}

class Walk {
  hasNewAliases = false
  readonly #options: WalkOptions
  readonly #managed: ReadonlyMap<string, readonly Dependency[]>
  readonly #conflicts = new Map<string, Conflict>()

  constructor(options: WalkOptions) {
    this.#options = options
    this.#managed = Map.groupBy(options.project.managed, conflictKey)
  }

  async run(): Promise<Result<ReadonlyMap<string, Conflict>, string>> {
    let level: readonly Declaration[] = this.#options.project.dependencies.map(
      (dependency, position) => ({
        dependency,
        position,
        parent: undefined,
      }),
    )
    for (let count = level.length; level.length > 0; count += level.length) {
      if (count > DECLARATIONS_MAX) return err(TOO_MANY)
      const nodes = (await Promise.all(level.map((each) => this.#nodesOf(each)))).flat()
      for (const node of nodes) this.#enter(node)
      if (this.#conflicts.size > ARTIFACTS_MAX) return err(TOO_MANY)
      const winners = new Set([...this.#conflicts.values()].map(({ winner }) => winner))
      level = nodes.filter((node) => winners.has(node)).flatMap(declarationsBelow)
    }
    return ok(this.#conflicts)
  }

  /**
   * None for a declaration that is left out, and two for a range that runs into a relocation.
   * `moved` are the dependencies that were relocated to this one.
   */
  async #nodesOf(declaration: Declaration, moved: readonly Dependency[] = []): Promise<TreeNode[]> {
    if (!isFollowed(declaration)) return []
    const { parent, position } = declaration
    const { dependency: wanted, isScopeManaged } = this.#manage(declaration, moved.at(-1))
    const { versions, relocation } = await this.#options.descriptors.candidatesFor(wanted)
    const isCircle = relocation !== undefined && moved.length >= RELOCATIONS_MAX
    const next = { dependency: { ...wanted, ...relocation }, parent, position }
    const relocated = relocation && !isCircle ? await this.#nodesOf(next, [...moved, wanted]) : []
    if (relocation && !isCircle && versions.length === 0) return relocated
    const version = versions.findLast((each) => this.#isAllowed(wanted, each))
    const dependency = { ...wanted, version: version ?? wanted.version }
    const descriptor =
      version === undefined ? NO_POM : await this.#options.descriptors.of(dependency)
    const node = {
      dependency,
      parent,
      position,
      range: parseVersionRange(wanted.version) && wanted.version,
      isEligible: version !== undefined || isCircle,
      isScopeManaged,
      formerKeys: moved.map(conflictKey),
      descriptor: isCircle ? { ...NO_POM, fault: 'its relocations form a cycle' } : descriptor,
    }
    return [node, ...relocated]
  }

  /** The project's own dependencies have their versions and scopes already. */
  #manage({ dependency, parent }: Declaration, movedFrom: Dependency | undefined) {
    const rules = this.#managed.get(conflictKey(dependency)) ?? []
    const exclusions = [...dependency.exclusions, ...rules.flatMap((rule) => rule.exclusions)]
    const overriding = parent === undefined ? [] : rules
    // The managed version is the one that has just been relocated to another.
    const keepsVersion = movedFrom && conflictKey(movedFrom) === conflictKey(dependency)
    const version = keepsVersion ? undefined : overriding.find((rule) => rule.version)?.version
    const scope = overriding.find((rule) => rule.scope)?.scope
    return {
      dependency: {
        ...dependency,
        version: version ?? dependency.version,
        scope: scope ?? dependency.scope,
        exclusions,
      },
      isScopeManaged: scope !== undefined,
    }
  }

  #isAllowed(dependency: Dependency, version: string): boolean {
    const ranges = this.#options.ranges.get(this.#keyOf(conflictKey(dependency))) ?? []
    return ranges.every((range) => parseVersionRange(range)?.(version))
  }

  #enter(node: TreeNode): void {
    const key = this.#keyOf(conflictKey(node.dependency))
    for (const former of node.formerKeys.map((each) => this.#keyOf(each))) {
      if (former === key) continue
      this.#options.aliases.set(former, key)
      this.hasNewAliases = true
    }
    const conflict = this.#conflicts.get(key) ?? { nodes: [], winner: undefined }
    this.#conflicts.set(key, conflict)
    conflict.nodes.push(node)
    if (node.isEligible && beats(node, conflict.winner)) conflict.winner = node
  }

  #keyOf(key: string): string {
    const alias = this.#options.aliases.get(key)
    return alias === undefined ? key : this.#keyOf(alias)
  }
}

type Declaration = Pick<TreeNode, 'dependency' | 'parent' | 'position'>

const TOO_MANY = `it has more than ${ARTIFACTS_MAX} dependencies or ${DECLARATIONS_MAX} dependency declarations`

function declarationsBelow(parent: TreeNode): readonly Declaration[] {
  if (includesDependencies(parent.dependency)) return []
  return parent.descriptor.dependencies.map((dependency, position) => ({
    dependency,
    parent,
    position,
  }))
}

/** Decided by what the POM declares, before dependency management. */
function isFollowed({ dependency, parent }: Declaration): boolean {
  if (parent === undefined) return true
  if (dependency.isOptional || ['test', 'provided'].includes(dependency.scope)) return false
  return !isExcluded(dependency, exclusionsBelow(parent))
}

/** Those of the node and of all above it. */
export function exclusionsBelow(node: TreeNode): readonly Exclusion[] {
  return pathTo(node).flatMap(({ dependency }) => dependency.exclusions)
}

/** The path from the project's own dependency down to the node. */
export function pathTo(node: TreeNode): readonly TreeNode[] {
  return node.parent === undefined ? [node] : [...pathTo(node.parent), node]
}

/** `node` is declared after `winner`. */
function beats(node: TreeNode, winner: TreeNode | undefined): boolean {
  if (winner === undefined) return true
  const isHigher = compareVersions(node.dependency.version, winner.dependency.version) > 0
  return node.parent === winner.parent && isHigher
}
