import { existsSync, realpathSync, statSync } from 'node:fs'
import { dirname } from 'node:path'

/**
 * Returns the reason why instances cannot run as separate OS users on this node, or undefined if
 * they can. Only root can start a program as another user, and that user must be able to reach all
 * `paths`.
 */
export function reasonForNoUsers(paths: readonly string[]): string | undefined {
  if (process.platform !== 'linux') return 'running instances as separate OS users requires Linux'
  if (process.getuid?.() !== 0) return 'the node was not started by root'
  const realPaths = paths.filter(existsSync).map((path) => realpathSync(path))
  for (const path of [...paths, ...realPaths]) {
    const directory = findInaccessibleAncestor(path)
    if (directory !== undefined) return `other users cannot access ${directory}`
  }
  return undefined
}

/** Returns the nearest directory above `path` that other users cannot enter, if any. */
function findInaccessibleAncestor(path: string): string | undefined {
  const parent = dirname(path)
  if ((statSync(parent).mode & OTHERS_EXECUTE_BIT) === 0) return parent
  const isRoot = parent === dirname(parent)
  return isRoot ? undefined : findInaccessibleAncestor(parent)
}

const OTHERS_EXECUTE_BIT = 0o001
