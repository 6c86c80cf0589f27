/**
 * Answers "Is this version complete?" for version lists, SNAPSHOT metadata, promotion, stages,
 * deletion and cleanup. `resolvable-versions.ts` stays apart, because a bundle is partial on purpose.
 */
import { type FileFact, isMainFile, type VersionMark } from './file-fact.ts'

/** What decides about a file's part in its version. */
export type VersionPart = Pick<
  FileFact,
  'classifier' | 'extension' | 'packaging' | 'quarantined' | 'snapshot' | 'timeMs'
>

/**
 * Reports whether builds can use a version or a SNAPSHOT build. Pass all of its files, including
 * the quarantined ones. It is complete if a client's metadata has named it, or if it has its POM
 * and main file. The latter does not hold for a release with a quarantined file: the next deploy
 * would copy a listed release into its own metadata upload, which would then be rejected.
 */
export function isComplete(files: readonly VersionPart[], mark?: VersionMark): boolean {
  const readable = files.filter(({ quarantined }) => !quarantined)
  return isNamed(readable, mark) || (hasPomAndMainFile(readable) && !isDamaged(files))
}

/** Reports whether the files are those of a release with a quarantined file. */
export function isDamaged(files: readonly VersionPart[]): boolean {
  return files.some(({ quarantined, snapshot }) => quarantined && !snapshot)
}

/**
 * Reports whether a client's metadata named the version after the oldest of these files arrived,
 * which means that the deploy finished.
 */
export function isNamed(
  files: readonly Pick<FileFact, 'timeMs'>[],
  mark: VersionMark | undefined,
): boolean {
  return mark !== undefined && files.some(({ timeMs }) => timeMs <= mark.timeMs)
}

/**
 * Reports whether a version or SNAPSHOT build loses all of its files, or whether a release or build
 * loses its last main file. Its mark must then go too.
 */
export function becomesIncomplete(
  version: string,
  removedPaths: ReadonlySet<string>,
  versionFiles: readonly FileFact[],
): boolean {
  const remaining = versionFiles.filter(({ path }) => !removedPaths.has(path))
  const losesMain = versionFiles.some(
    (file) => removedPaths.has(file.path) && file.fileVersion === version && isMainFile(file),
  )
  return remaining.length === 0 || (losesMain && !remaining.some(isMainFile))
}

/** Reports whether the files include a POM and, unless its packaging is `pom`, a main file. */
function hasPomAndMainFile(files: readonly VersionPart[]): boolean {
  const poms = files.filter((file) => file.classifier === undefined && file.extension === 'pom')
  if (poms.length === 0) return false
  return poms.some(({ packaging }) => packaging === 'pom') || files.some(isMainFile)
}
