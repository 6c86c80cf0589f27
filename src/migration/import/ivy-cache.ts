import type { Child, FileTree } from './file-tree.ts'

/** Maximum search depth: from `~/.ivy2` through `cache` and an organisation to a module. */
const DEPTH_MAX = 3

/** Subdirectories probed per level, so that a large tree is not listed in full. */
const SAMPLES_MAX = 2

/** Reports whether the tree is the cache of Ivy or an old sbt, by looking for `ivydata-` files. */
export async function isIvyCache<At>(
  tree: FileTree<At>,
  directory: Child<At> = tree.root,
  depth = 0,
): Promise<boolean> {
  const { directories, files } = await tree.list(directory)
  if (files.some(({ name }) => /^ivydata-.+\.properties$/.test(name))) return true
  if (depth >= DEPTH_MAX) return false
  for (const child of directories.slice(0, SAMPLES_MAX)) {
    if (await isIvyCache(tree, child, depth + 1)) return true
  }
  return false
}
