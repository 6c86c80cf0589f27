/** Checks the coordinates and files of an upload before anything is stored. */
import type { ArtifactSource } from '../../api-types/repositories.ts'
import { formatGav, type Gav, isSnapshot, parsePom } from '../../maven/model/index.ts'
import type { EmbeddedProject } from './project-choice.ts'

/** Matches the archive types in which build tools embed a project descriptor. */
export const ARCHIVE = /\.(jar|war|ear|rar|zip|aar|nar|hpi)$/

export function misspeltSnapshotWarning(version: string): string | undefined {
  if (isSnapshot(version) || !/snapshot$/i.test(version)) return undefined
  return `${version} is a release, not a snapshot, because it does not end in exactly -SNAPSHOT.`
}

/**
 * Returns an error if the project's version differs from the upload's version, because builds could
 * not resolve such an artifact.
 */
export function versionMismatch(
  project: EmbeddedProject,
  version: string,
  source: 'the jar' | 'the POM',
): string | undefined {
  if (project.version === undefined || project.version === version) return undefined
  return `${source} has version ${project.version}, not ${version}`
}

/**
 * Returns the extension of the main file that a POM requires. Without that file, the version is
 * listed but unusable.
 */
export function requiredExtension(pom: Uint8Array): string | undefined {
  const facts = parsePom(pom)
  if (!facts.ok || facts.value.relocation !== undefined) return undefined
  // For other packagings, the main file depends on the plugin.
  const { packaging } = facts.value
  return ARCHIVE.test(`.${packaging}`) ? packaging : undefined
}

export function missingMainFile(pomFile: string, extension: string, repository: string): string {
  return `${pomFile} has packaging ${extension}, but the ${extension} file is missing from ${repository}`
}

/**
 * Warns about a missing POM. Without one, Maven warns but uses the main file, while Gradle does not
 * look for the main file.
 */
export function missingPomWarning(gav: Gav): string {
  return `${formatGav(gav)} is not complete: it has no POM yet, and Gradle needs one.`
}

/**
 * Warns if builds currently get this version from an upstream. A fat jar's name may not reveal that
 * it uses a public library's coordinates.
 */
export function shadowingWarning({ artifact, found }: ArtifactSource): string | undefined {
  if (found?.url === undefined) return undefined
  return `builds currently get ${artifact} from the proxy ${found.repository}. After this upload, all builds may get your file instead.`
}
