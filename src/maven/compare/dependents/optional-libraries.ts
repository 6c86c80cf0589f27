/**
 * Tells a changed jar's optional integrations from the libraries that it needs. Frameworks refer to
 * hundreds of libraries that an application lacks, and test for them before they use them.
 */
import { isReverseDomain } from '../../model/name-root.ts'
import { dotted, packageOf, packagesAround, slashed } from '../classes/declarations.ts'
import { hashOf } from '../linking/class-index.ts'
import type { JarIndexes, ReadJar } from './jar-indexes.ts'

type Change = {
  readonly old: ReadJar
  readonly now: ReadJar
  /** The jars of both class paths. */
  readonly jars: readonly ReadJar[]
}

/**
 * Reports whether a class's library is on neither class path, and the jar does without it: its old
 * version referred to that library too, or it names one of the library's classes in a string, as a
 * test for its presence does. Rejects with `ReadFailure`.
 */
export async function doesWithout(indexes: JarIndexes, change: Change, className: string) {
  const { old, now, jars } = change
  const name = slashed(className)
  const root = libraryPackagesOf(name).find(
    (it) => !jars.some(({ index }) => index.namespaces.has(hashOf(it))),
  )
  if (root === undefined) return false
  return (
    old.index.byMention.has(hashOf(packageOf(name))) ||
    (await indexes.namesClassBelow(old, root)) ||
    (await indexes.namesClassBelow(now, dotted(root)))
  )
}

/**
 * Lists the packages that may hold a class's library and no unrelated one, outermost first. They
 * begin at `kotlin`, `org/apache/catalina` or `org/apache/commons/codec`.
 */
function libraryPackagesOf(name: string): string[] {
  const all = packagesAround(name)
  if (!isReverseDomain(dotted(name))) return all
  const sharedLevels = name.startsWith('org/apache/commons/') ? 3 : 2
  return all.slice(Math.min(sharedLevels, all.length - 1))
}
