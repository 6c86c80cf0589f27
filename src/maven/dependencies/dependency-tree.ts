/**
 * Dependency mediation (nearest wins): chooses one version of each artifact, with the same result
 * as Maven's resolver.
 *
 * Rule 1: The declaration nearest to the project wins. At equal depth the first wins, and within
 * one POM the higher version wins. Only the dependencies of winners are followed.
 * Rule 2: A winner's version must satisfy all ranges declared for its artifact.
 * Rule 3: A relocated artifact competes with its relocation target.
 * Rule 4: The project's dependency management overrides all transitive declarations.
 * Rule 5: In Maven 4 only, a library's management applies too: its exclusions to everything below
 * it, and its versions below its direct dependencies. The version nearest to the project wins.
 *
 * Maven collects the whole tree and then removes the losers. This module walks the tree level by
 * level, which reads far fewer POMs. Ranges and relocations at a deeper level can change an earlier
 * choice, so the walk is repeated with the ranges and relocations found so far until they are
 * stable.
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

export type TreeRoot = Pick<EffectivePom, 'dependencies' | 'managed'> & {
  readonly isMaven4?: boolean | undefined
}

/** One declaration of an artifact: in the project, or in the POM of a winner. */
export type TreeNode = {
  /**
   * The dependency after management and relocation. Its version is exact, unless no version
   * satisfies its ranges.
   */
  readonly dependency: Dependency
  /** Undefined for the project's own dependencies. */
  readonly parent: TreeNode | undefined
  /** The nearest ancestor that has exclusions. */
  readonly excluder: TreeNode | undefined
  /** The range that was declared, if any. */
  readonly range: string | undefined
  /**
   * True if the node can win its conflict: its version satisfies all ranges, or it is in a
   * relocation cycle, which is then reported as an error.
   */
  readonly isEligible: boolean
  readonly isScopeManaged: boolean
  /** The library whose dependency management has set the version. */
  readonly managedBy: TreeNode | undefined
  /** Index among the parent's declarations. */
  readonly position: number
  /** Conflict keys of the artifacts that were relocated to this artifact. */
  readonly formerKeys: readonly string[]
  readonly descriptor: Descriptor
}

/**
 * All declarations of one artifact, nearest first. There is no winner if no version satisfies its
 * ranges.
 */
export type Conflict = { readonly nodes: TreeNode[]; winner: TreeNode | undefined }

/** Limit on artifacts per tree, five times as many as the largest applications have. */
const ARTIFACTS_MAX = 2_000

/** Limit on declarations per tree, which allows 25 for each of `ARTIFACTS_MAX` artifacts. */
const DECLARATIONS_MAX = 50_000

/**
 * Limit on walks, for ranges that never converge. Only a tree with ranges or relocations needs a
 * second walk, and a third is very rare.
 */
const WALKS_MAX = 10

/** Limit that stops relocation cycles. Real artifacts are relocated once or twice at most. */
const RELOCATIONS_MAX = 10

/**
 * Resolves the project's tree. Returns the conflicts of all scopes in breadth-first order of their
 * first declarations.
 */
export async function resolveTree(
  project: TreeRoot,
  descriptors: DescriptorSource,
): Promise<Result<readonly Conflict[], string>> {
  const aliases = new Map<string, string>()
  let ranges: Ranges = new Map()
  for (let count = 0; count < WALKS_MAX; count++) {
    const walk = new Walk({ project, descriptors, aliases, ranges })
    const conflicts = await walk.run()
    if (!conflicts.ok) return conflicts
    const found = rangesIn(conflicts.value)
    const isStable =
      !walk.hasNewAliases && JSON.stringify([...found]) === JSON.stringify([...ranges])
    if (isStable) return ok([...conflicts.value.values()])
    ranges = found
  }
  const names = [...ranges.keys()].map((key) => key.split(':', 2).join(':')).join(', ')
  return err(
    `the version ranges of ${names} depend on each other: declare exact versions for these artifacts`,
  )
}

/** The declared version ranges, by conflict key. */
type Ranges = ReadonlyMap<string, readonly string[]>

function rangesIn(conflicts: ReadonlyMap<string, Conflict>): Ranges {
  const rangesByKey = new Map<string, readonly string[]>()
  for (const [key, { nodes }] of conflicts) {
    const ranges = new Set(nodes.flatMap(({ range }) => range ?? []))
    if (ranges.size > 0) rangesByKey.set(key, [...ranges])
  }
  return rangesByKey
}

type WalkOptions = {
  readonly project: TreeRoot
  readonly descriptors: DescriptorSource
  /** Maps the key of a relocated artifact to the key of its conflict. The walk adds entries. */
  readonly aliases: Map<string, string>
  readonly ranges: Ranges
}

class Walk {
  hasNewAliases = false
  readonly #options: WalkOptions
  /** Each list by artifactId, which is cheap to group by: few of its entries are looked up. */
  readonly #managed = new Map<readonly Dependency[], ReadonlyMap<string, readonly Dependency[]>>()
  readonly #conflicts = new Map<string, Conflict>()

  constructor(options: WalkOptions) {
    this.#options = options
  }

  async run(): Promise<Result<ReadonlyMap<string, Conflict>, string>> {
    let level: readonly Declaration[] = this.#options.project.dependencies.map(
      (dependency, position) => ({
        dependency,
        position,
        parent: undefined,
      }),
    )
    let declarationCount = 0
    while (level.length > 0) {
      declarationCount += level.length
      if (declarationCount > DECLARATIONS_MAX) return err(TOO_MANY)
      const nodes = (await Promise.all(level.map((each) => this.#resolveDeclaration(each)))).flat()
      const conflicts = nodes.map((node) => this.#addNode(node))
      if (this.#conflicts.size > ARTIFACTS_MAX) return err(TOO_MANY)
      const winners = new Set(conflicts.map(({ winner }) => winner))
      level = nodes.filter((node) => winners.has(node)).flatMap(declarationsBelow)
    }
    return ok(this.#conflicts)
  }

  /**
   * Returns the nodes for a declaration, or none if it is not followed. A relocated version is
   * replaced by its relocation target, so a range can yield nodes for both the old and the new
   * artifact. `relocatedFrom` lists the dependencies that were relocated to this declaration.
   */
  async #resolveDeclaration(
    declaration: Declaration,
    relocatedFrom: readonly Dependency[] = [],
  ): Promise<TreeNode[]> {
    if (!isFollowed(declaration)) return []
    const { parent, position } = declaration
    const { dependency: wanted, ...management } = this.#manage(declaration, relocatedFrom.at(-1))
    const found = await this.#options.descriptors.candidatesFor(wanted)
    const { versions, relocation } = (this.#options.project.isMaven4 && found.inMaven4) || found
    const isCycle = relocation !== undefined && relocatedFrom.length >= RELOCATIONS_MAX
    let relocated: TreeNode[] = []
    if (relocation !== undefined && !isCycle) {
      const target = { dependency: { ...wanted, ...relocation }, parent, position }
      relocated = await this.#resolveDeclaration(target, [...relocatedFrom, wanted])
      if (versions.length === 0) return relocated
    }
    const version = versions.findLast((each) => this.#isAllowed(wanted, each))
    const dependency = { ...wanted, version: version ?? wanted.version }
    const descriptor =
      version === undefined ? NO_POM : await this.#options.descriptors.of(dependency)
    const node = {
      dependency,
      parent,
      position,
      excluder: parent?.dependency.exclusions.length ? parent : parent?.excluder,
      range: parseVersionRange(wanted.version) ? wanted.version : undefined,
      isEligible: version !== undefined || isCycle,
      ...management,
      formerKeys: relocatedFrom.map(conflictKey),
      descriptor: isCycle
        ? { ...NO_POM, fault: { detail: 'its relocations form a cycle' } }
        : descriptor,
    }
    return [node, ...relocated]
  }

  /**
   * Applies dependency management. Direct dependencies already have their managed versions and
   * scopes.
   */
  #manage({ dependency, parent }: Declaration, beforeRelocation: Dependency | undefined) {
    const { managed, isMaven4 } = this.#options.project
    const rules = this.#rulesFor(dependency, managed)
    const ofLibraries = (isMaven4 && parent ? pathTo(parent) : []).flatMap((library) =>
      this.#rulesFor(dependency, library.descriptor.managed).map((rule) => ({ ...rule, library })),
    )
    const exclusions = [dependency, ...rules, ...ofLibraries].flatMap((it) => it.exclusions)
    const overriding = parent === undefined ? [] : rules
    // After a relocation to another version of the same artifact, do not apply the managed version
    // again.
    const keepsVersion =
      beforeRelocation && conflictKey(beforeRelocation) === conflictKey(dependency)
    const candidates: readonly (Dependency & { readonly library?: TreeNode })[] = keepsVersion
      ? []
      : [...overriding, ...ofLibraries.filter(({ library }) => library !== parent)]
    const { version, library } = candidates.find((rule) => rule.version) ?? {}
    const scope = overriding.find((rule) => rule.scope)?.scope
    return {
      dependency: {
        ...dependency,
        version: version ?? dependency.version,
        scope: scope ?? dependency.scope,
        exclusions,
      },
      isScopeManaged: scope !== undefined,
      managedBy: library,
    }
  }

  #rulesFor(dependency: Dependency, managed: readonly Dependency[]): readonly Dependency[] {
    const index = this.#managed.get(managed) ?? Map.groupBy(managed, (rule) => rule.artifactId)
    this.#managed.set(managed, index)
    const named = index.get(dependency.artifactId) ?? []
    return named.filter((rule) => conflictKey(rule) === conflictKey(dependency))
  }

  #isAllowed(dependency: Dependency, version: string): boolean {
    const ranges = this.#options.ranges.get(this.#followAliases(conflictKey(dependency))) ?? []
    return ranges.every((range) => parseVersionRange(range)?.(version))
  }

  #addNode(node: TreeNode): Conflict {
    const key = this.#followAliases(conflictKey(node.dependency))
    for (const former of node.formerKeys.map((each) => this.#followAliases(each))) {
      if (former === key) continue
      this.#options.aliases.set(former, key)
      this.hasNewAliases = true
    }
    const conflict = this.#conflicts.get(key) ?? { nodes: [], winner: undefined }
    this.#conflicts.set(key, conflict)
    conflict.nodes.push(node)
    if (node.isEligible && beats(node, conflict.winner)) conflict.winner = node
    return conflict
  }

  #followAliases(key: string): string {
    const alias = this.#options.aliases.get(key)
    return alias === undefined ? key : this.#followAliases(alias)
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

/**
 * Reports whether a declaration is part of the tree, based on its values before dependency
 * management.
 */
function isFollowed({ dependency, parent }: Declaration): boolean {
  if (parent === undefined) return true
  if (dependency.isOptional || ['test', 'provided'].includes(dependency.scope)) return false
  return !isExcluded(dependency, exclusionsBelow(parent))
}

/** Returns the exclusions of the node and all its ancestors. */
export function exclusionsBelow(node: TreeNode): readonly Exclusion[] {
  const nodes = [node]
  for (let above = node.excluder; above !== undefined; above = above.excluder) nodes.push(above)
  return nodes.flatMap(({ dependency }) => dependency.exclusions)
}

/** Returns the path from a direct dependency of the project down to the node. */
export function pathTo(node: TreeNode): readonly TreeNode[] {
  const path = [node]
  for (let above = node.parent; above !== undefined; above = above.parent) path.push(above)
  return path.reverse()
}

/** Reports whether `node` replaces the current winner, which was declared earlier. */
function beats(node: TreeNode, winner: TreeNode | undefined): boolean {
  if (winner === undefined) return true
  const isHigher = compareVersions(node.dependency.version, winner.dependency.version) > 0
  return node.parent === winner.parent && isHigher
}
