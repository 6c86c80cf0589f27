import { type FileFact, isMainFile } from '../file-fact.ts'
import { sortVersions } from '../version.ts'

/** A file of an artifact. `packaging` is `pom` for a POM that needs no main file. */
export type VersionFile = Pick<FileFact, 'baseVersion' | 'classifier' | 'extension' | 'packaging'>

/**
 * Returns the versions to list, in ascending order, when only `files` are available, as in an
 * air-gapped network. `published` holds the versions in the original metadata. Besides the usable
 * versions, the result has the published versions with only a POM, unless they are higher than the
 * highest usable version. A version range must have a match even if it loses a dependency conflict,
 * and builds read only the POM of the losing version.
 */
export function resolvableVersions(
  files: readonly VersionFile[],
  published: readonly string[],
): readonly string[] {
  const publishedVersions = new Set(published)
  const withPom = versionsWith(files, isPom)
  const withMainFile = versionsWith(files, (file) => isMainFile(file) || file.packaging === 'pom')
  const withVariant = versionsWith(files, isVariant)
  const allVersions = sortVersions([...new Set(files.map(({ baseVersion }) => baseVersion))])
  const withRequiredFile = withMainFile.size > 0 ? withMainFile : withVariant
  // An unpublished version needs a POM and a main file. A variant can replace the main file only
  // if no version has a main file.
  const isUsable = (version: string) => {
    if (publishedVersions.has(version)) return withMainFile.has(version) || withVariant.has(version)
    return withPom.has(version) && withRequiredFile.has(version)
  }
  const lastUsableIndex = allVersions.findLastIndex(isUsable)
  const candidates = lastUsableIndex < 0 ? allVersions : allVersions.slice(0, lastUsableIndex + 1)
  const hasPublishedPom = (version: string) =>
    publishedVersions.has(version) && withPom.has(version)
  return candidates.filter((version) => isUsable(version) || hasPublishedPom(version))
}

export function isPom({ classifier, extension }: VersionFile): boolean {
  return extension === 'pom' && classifier === undefined
}

/** Reports whether builds can use the file instead of the main file, like `-linux-x86_64.jar`. */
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
