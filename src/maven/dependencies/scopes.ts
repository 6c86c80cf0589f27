import type { Conflict, TreeNode } from './dependency-tree.ts'

/** The scopes, from the narrowest to the widest. */
const SCOPES = ['system', 'test', 'provided', 'runtime', 'compile']

/**
 * Returns the scope of each artifact: the scope that the project declares, or otherwise the widest
 * scope derived from any of its declarations.
 */
export function scopesOf(conflicts: readonly Conflict[]): ReadonlyMap<Conflict, string> {
  const conflictOf = new Map(conflicts.map((conflict) => [conflict.winner, conflict]))
  const scopes = new Map<Conflict, string>()
  const scopeOf = (node: TreeNode) => {
    const parentConflict = conflictOf.get(node.parent)
    const parentScope = parentConflict && scopes.get(parentConflict)
    return parentScope === undefined ? [] : deriveScope(node, parentScope)
  }
  // Iterate to a fixed point: a later declaration can widen a scope, and with it the scopes of its
  // dependencies. Scopes only widen, so the loop terminates.
  let hasChanged = true
  while (hasChanged) {
    hasChanged = false
    for (const conflict of conflicts) {
      const before = scopes.get(conflict)
      const scope = fixedScope(conflict) ?? widest([before, ...conflict.nodes.flatMap(scopeOf)])
      if (scope === undefined || scope === before) continue
      scopes.set(conflict, scope)
      hasChanged = true
    }
  }
  return scopes
}

/** Returns the scope that is not derived: `system`, or the scope that the project declares. */
function fixedScope({ nodes: [nearest], winner }: Conflict): string | undefined {
  if (winner?.dependency.scope === 'system') return 'system'
  const isDirect = nearest !== undefined && nearest.parent === undefined
  return isDirect ? nearest.dependency.scope : undefined
}

/**
 * Derives a transitive scope according to Maven's table. A managed scope applies wherever the
 * artifact is declared.
 */
export function deriveScope(
  { dependency: { scope }, isScopeManaged }: TreeNode,
  parentScope: string,
): string {
  if (isScopeManaged || scope === 'system' || parentScope === 'compile') return scope
  if (parentScope === 'test' || parentScope === 'runtime') return parentScope
  return parentScope === 'provided' || parentScope === 'system' ? 'provided' : 'runtime'
}

/**
 * Returns the widest scope. Scopes that Maven does not define are the narrowest, and among them the
 * first wins.
 */
function widest(scopes: readonly (string | undefined)[]): string | undefined {
  const standardScope = SCOPES.findLast((scope) => scopes.includes(scope))
  return standardScope ?? scopes.find((scope) => scope !== undefined)
}
