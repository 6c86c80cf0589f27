import { type FileFact, isMainFile } from '../file-fact.ts'
import { sortVersions } from '../version.ts'

/** A file of an artifact. `packaging` is `pom` for a POM that needs no main file. */
export type VersionFile = Pick<FileFact, 'baseVersion' | 'classifier' | 'extension' | 'packaging'>

/**
 * The versions to list, ascending, of an artifact of which only these files can be had. `published`
 * are the versions that builds were shown when they could still get everything.
 *
 * Builds read only the POM of a version that loses a conflict. Such a version is listed if it was
 * published and a usable one is higher, or none is: a range that loses needs a match as well.
 */
export function resolvableVersions(
  files: readonly VersionFile[],
  published: readonly string[],
): readonly string[] {
  const isPublished = new Set(published)
  const hasPom = versionsWith(files, isPom)
  const hasMain = versionsWith(files, (file) => isMainFile(file) || file.packaging === 'pom')
  const hasVariant = versionsWith(files, isVariant)
  const known = sortVersions([...new Set(files.map(({ baseVersion }) => baseVersion))])
  const isUsable = (version: string) =>
    isPublished.has(version)
      ? hasMain.has(version) || hasVariant.has(version)
      : hasPom.has(version) && (hasMain.size > 0 ? hasMain : hasVariant).has(version)
  const highest = known.findLastIndex(isUsable)
  return (highest < 0 ? known : known.slice(0, highest + 1)).filter(
    (version) => isUsable(version) || (isPublished.has(version) && hasPom.has(version)),
  )
}

export function isPom({ classifier, extension }: VersionFile): boolean {
  return extension === 'pom' && classifier === undefined
}

/** A file that builds depend on instead of the main one, such as `-linux-x86_64.jar`. */
function isVariant({ classifier, extension }: VersionFile): boolean {
  if (classifier === undefined || /^(?:sources|javadoc)$/.test(classifier)) return false
  return isMainFile({ extension })
}

function versionsWith(
  files: readonly VersionFile[],
  matches: (file: VersionFile) => boolean,
): ReadonlySet<string> {
  return new Set(files.filter(matches).map(({ baseVersion }) => baseVersion))
}
