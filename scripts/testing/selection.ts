/** Decides which test files the arguments of `npm test` select. */
import { err, ok, type Result } from '../../src/base/result.ts'
import { CONTAINERS, tierOf } from './suites.ts'

/**
 * Returns the files for one filter: a folder, a file with an optional `:line`, or a part of a name.
 * A single file runs whatever its tier. Of a folder or several files, only the quick ones run
 * unless `isAll` is set.
 */
export function selectTests(
  filter: string,
  files: readonly string[],
  isAll: boolean,
): Result<readonly string[], string> {
  const name = filter.replace(/:\d+$/, '')
  const inFolder = files.filter((file) => file.startsWith(`${name}/`))
  const matches =
    inFolder.length > 0
      ? inFolder
      : files.filter((file) => file.toLowerCase().includes(name.toLowerCase()))
  if (matches.length === 0) return err(`no test file matches ${filter}`)
  if (matches.length === 1 && inFolder.length === 0)
    return ok([matches[0] + filter.slice(name.length)])
  if (isAll) {
    // These need Docker and a release build, so they run only when nothing else is asked for.
    const others = matches.filter((file) => !needsContainers(file))
    return ok(others.length > 0 ? others : matches)
  }
  const quick = matches.filter((file) => tierOf(file) === 'quick')
  return quick.length > 0
    ? ok(quick)
    : err(`${filter} has no quick tests. Name a file, or add --all`)
}

export function needsContainers(file: string): boolean {
  return file.startsWith(`${CONTAINERS}/`)
}
