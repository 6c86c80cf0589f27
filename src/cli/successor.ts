import { existsSync, realpathSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'

/** What to execute to run `aether`: a Node, and the launcher as its first argument. */
export type Program = { readonly node: string; readonly launcher: string }

/**
 * The directory of the version that runs, without links: Node has resolved them when it loaded
 * this.
 */
const ROOT = fileURLToPath(new URL('../..', import.meta.url))

/**
 * The program that replaces this process, or that it starts, when a new version may have been
 * installed. The launcher keeps the path by which it was called, since a link in it may lead to the
 * new version by now; a Node that belongs to this version is replaced by the other's.
 */
export function successor(called = process.argv[1], node = process.execPath, root = ROOT): Program {
  const launcher = called === undefined || !isLauncher(called) ? join(root, LAUNCHER) : called
  const next = existsSync(launcher) ? dirname(dirname(realpathSync(launcher))) : root
  const itsNode = join(next, relative(root, node))
  return { node: existsSync(itsNode) ? itsNode : node, launcher }
}

const LAUNCHER = join('bin', 'aether.mjs')

/** Resolved, since `npm` and users call it by links with other names. */
function isLauncher(path: string): boolean {
  return existsSync(path) && realpathSync(path).endsWith(LAUNCHER)
}
