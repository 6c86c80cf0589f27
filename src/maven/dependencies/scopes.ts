import type { Conflict, TreeNode } from './dependency-tree.ts'

/** The scopes, from the narrowest to the widest. */
const SCOPES = ['system', 'test', 'provided', 'runtime', 'compile']

/**
 * The scope of each artifact: the one that the project itself declares, or else the widest that
 * any declaration has by way of its parent.
 */
export function scopesOf(conflicts: readonly Conflict[]): ReadonlyMap<Conflict, string> {
  const conflictOf = new Map(conflicts.map((conflict) => [conflict.winner, conflict]))
  const scopes = new Map<Conflict, string>()
  const scopeOf = (node: TreeNode) => {
    const above = conflictOf.get(node.parent)
    const parentScope = above && scopes.get(above)
    return parentScope === undefined ? [] : derive(node, parentScope)
  }
  // A later declaration can widen a scope, and with it those below. Scopes only widen, so this ends.
  for (let hasChanged = true; hasChanged; ) {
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

function fixedScope({ nodes: [nearest], winner }: Conflict): string | undefined {
  if (winner?.dependency.scope === 'system') return 'system'
  return nearest?.parent === undefined ? nearest?.dependency.scope : undefined
}

/** Maven's table of transitive scopes. A managed scope holds wherever the artifact is declared. */
function derive({ dependency: { scope }, isScopeManaged }: TreeNode, parentScope: string): string {
  if (isScopeManaged || scope === 'system' || parentScope === 'compile') return scope
  if (parentScope === 'test' || parentScope === 'runtime') return parentScope
  return parentScope === 'provided' || parentScope === 'system' ? 'provided' : 'runtime'
}

/** Scopes that Maven does not know are the narrowest; of those the first stays. */
function widest(scopes: readonly (string | undefined)[]): string | undefined {
  const known = SCOPES.findLast((scope) => scopes.includes(scope))
  return known ?? scopes.find((scope) => scope !== undefined)
}
