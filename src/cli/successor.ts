import { existsSync, realpathSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'

/** The Node binary and the launcher script that run `aether`. */
export type Program = { readonly node: string; readonly launcher: string }

/**
 * Root directory of the running version. Node resolved its symbolic links when it loaded this
 * module.
 */
const ROOT = fileURLToPath(new URL('../..', import.meta.url))

/**
 * Returns the program to use for a restart or a child process, which may be a newly installed
 * version. The launcher path is kept as it was invoked, because a symbolic link in it may point to
 * the new version. A bundled Node binary is replaced with the new version's binary.
 */
export function successor(
  invokedPath = process.argv[1],
  node = process.execPath,
  root = ROOT,
): Program {
  const isInvokedByLauncher = invokedPath !== undefined && isLauncher(invokedPath)
  const launcher = isInvokedByLauncher ? invokedPath : join(root, LAUNCHER)
  const nextRoot = existsSync(launcher) ? dirname(dirname(realpathSync(launcher))) : root
  const nextNode = join(nextRoot, relative(root, node))
  return { node: existsSync(nextNode) ? nextNode : node, launcher }
}

const LAUNCHER = join('bin', 'aether.mjs')

/** Reports whether `path` is the launcher. Resolves symbolic links, which may have other names. */
function isLauncher(path: string): boolean {
  return existsSync(path) && realpathSync(path).endsWith(LAUNCHER)
}
