/** Lists a resolved tree with the losers of each conflict, and says why each winner has won. */
import type { Decision, TreeEntry } from '../../api-types/dependency-tree.ts'
import { formatGav } from '../model/coordinates.ts'
import { compareVersions } from '../model/version.ts'
import { parseIntervals } from '../model/version-range.ts'
import { faultIn, needsPom } from './class-path.ts'
import { conflictKey, type Dependency } from './dependency.ts'
import { type Conflict, pathTo, type TreeNode } from './dependency-tree.ts'
import type { EffectivePom } from './effective-poms.ts'
import { deriveScope, scopesOf } from './scopes.ts'
import type { OriginOf } from './version-origins.ts'

type Context = {
  readonly project: EffectivePom
  readonly originOf: OriginOf
  /** The gap of an entry whose POM was not found. */
  readonly missingPom: string
}

export function listVerboseTree(conflicts: readonly Conflict[], context: Context): TreeEntry[] {
  const { project } = context
  const scopes = scopesOf(conflicts)
  const managedKeys = new Set(project.managed.filter((it) => it.version).map(conflictKey))
  const declarations = conflicts
    .flatMap((conflict) => conflict.nodes.map((node) => ({ node, conflict })))
    .sort((a, b) => a.node.position - b.node.position)
  const children = Map.groupBy(declarations, ({ node }) => node.parent)
  const entries: TreeEntry[] = []
  const visit = (parent: TreeNode | undefined, parentScope: string, depth: number) => {
    for (const { node, conflict } of children.get(parent) ?? []) {
      const { winner } = conflict
      const scope = (node === winner && scopes.get(conflict)) || deriveScope(node, parentScope)
      const entry = { depth, ...describeDeclaration(node, project), scope }
      if (winner === undefined) {
        // The reason names all declarations, so only the first has it.
        const isFirst = node === conflict.nodes[0]
        entries.push({ ...entry, gap: isFirst ? faultIn(conflict)?.detail : 'no version matches' })
      } else if (node === winner) {
        const isManaged = managedKeys.has(conflictKey(node.dependency))
        const choice = explainChoice(node, conflict.nodes, isManaged, context)
        entries.push({ ...entry, ...choice, gap: gapOf(node, context) })
        visit(node, scope, depth + 1)
      } else {
        entries.push({ ...entry, omittedFor: winner.dependency.version })
      }
    }
  }
  visit(undefined, 'compile', 0)
  return entries
}

/** Returns the dependency before management and relocation. */
function declarationOf(
  { parent, position, dependency }: TreeNode,
  project: EffectivePom,
): Dependency {
  return (parent?.descriptor ?? project).dependencies[position] ?? dependency
}

function declarerOf({ parent }: TreeNode, project: EffectivePom): string {
  return formatGav(parent?.dependency ?? project)
}

function describeDeclaration(node: TreeNode, project: EffectivePom) {
  const { groupId, artifactId, version, classifier, type, isOptional } = node.dependency
  const declared = declarationOf(node, project)
  const isRelocated = node.formerKeys.length > 0
  const isReplaced = !isRelocated && declared.version !== (node.range ?? version)
  return {
    groupId,
    artifactId,
    version,
    classifier: classifier || undefined,
    type: type === 'jar' ? undefined : type,
    isOptional: isOptional || undefined,
    range: node.range,
    managedFrom: isReplaced ? declared.version : undefined,
    relocatedFrom: isRelocated ? formatGav(declared) : undefined,
  }
}

function explainChoice(
  winner: TreeNode,
  nodes: readonly TreeNode[],
  isManaged: boolean,
  { project, originOf }: Context,
): Pick<TreeEntry, 'lowerThan' | 'decidedBy'> {
  const chosen = winner.dependency.version
  const others = nodes
    .map((node) => {
      // The versions of a relocated artifact cannot be compared with its target's.
      const { version } =
        node.formerKeys.length > 0 ? node.dependency : declarationOf(node, project)
      return { node, version }
    })
    .filter(({ version }) => version !== chosen)
    .sort((a, b) => compareVersions(b.version, a.version))
  const higher = others.find(({ version }) => isBelow(chosen, version))
  const rival = (higher ?? others[0])?.node
  if (rival === undefined) return {}

  const decide = (): Decision => {
    if (winner.managedBy) return { rule: 'managed', pom: formatGav(winner.managedBy.dependency) }
    const isDirect = winner.parent === undefined
    if (isDirect || isManaged) return originOf(winner.dependency, isDirect)
    const hasRangeDecided = winner.range !== undefined || !rival.isEligible
    const ranged = hasRangeDecided && [winner, ...nodes].find(({ range }) => range !== undefined)
    if (ranged) return { rule: 'range', pom: declarerOf(ranged, project) }
    const isNearer = pathTo(winner).length < pathTo(rival).length
    return { rule: isNearer ? 'nearest' : 'first', pom: declarerOf(winner, project) }
  }
  return {
    lowerThan: higher && { version: higher.version, pom: declarerOf(higher.node, project) },
    decidedBy: decide(),
  }
}

/** Reports whether `version` is lower than a requested version, or than all of a range. */
function isBelow(version: string, requested: string): boolean {
  const intervals = parseIntervals(requested)
  if (intervals === undefined) return compareVersions(version, requested) < 0
  return !intervals.some(({ isHighEnough }) => isHighEnough(version))
}

function gapOf(node: TreeNode, { missingPom }: Context): string | undefined {
  const { fault, warning, isMissing } = node.descriptor
  const gap = isMissing ? missingPom : (fault?.detail ?? warning)
  return gap !== undefined && needsPom(node) ? gap : undefined
}
