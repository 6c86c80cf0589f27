/** Finds out whether a mutant's verdict may differ from its verdict at the last release. */
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join, posix } from 'node:path'

/**
 * Returns the files that differ from the parent of the commit that set the current version,
 * including uncommitted files. Returns undefined without that history, as in a shallow clone.
 */
export function changedSinceRelease(root: string): Set<string> | undefined {
  const git = (...args: string[]) =>
    execFileSync('git', args, { cwd: root, encoding: 'utf8', stdio: 'pipe' })
      .split('\n')
      .filter((line) => line !== '')
  try {
    const [release] = git('log', '-1', '--format=%H', '-G^  "version":', '--', 'package.json')
    const untracked = git('ls-files', '--others', '--exclude-standard')
    return new Set([...git('diff', '--name-only', `${release}^`, '--'), ...untracked])
  } catch {
    return undefined
  }
}

/** Returns the files, and the models and fixtures in `test` that they import, also indirectly. */
export function withTestImports(root: string, files: readonly string[]): Set<string> {
  const found = new Set(files)
  for (const file of found) {
    const text = readFileSync(join(root, file), 'utf8')
    for (const [, specifier] of text.matchAll(/ from '(\.[^']+)'$/gm)) {
      const imported = posix.join(posix.dirname(file), specifier)
      if (imported.startsWith('test/') && existsSync(join(root, imported))) found.add(imported)
    }
  }
  return found
}
