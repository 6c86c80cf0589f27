/** Checks of the coordinates and files of an upload, before anything is stored. */
import type { ArtifactSource } from '../../api-types/repositories.ts'
import { formatGav, type Gav, isSnapshot, parsePom } from '../../maven/model/index.ts'
import type { EmbeddedProject } from './project-choice.ts'

/** The archives in which a build tool leaves a project descriptor. */
export const ARCHIVE = /\.(jar|war|ear|rar|zip|aar|nar|hpi)$/

export function misspeltSnapshotWarning(version: string): string | undefined {
  if (isSnapshot(version) || !/snapshot$/i.test(version)) return undefined
  return `${version} is a release, not a snapshot, because it does not end in exactly -SNAPSHOT.`
}

/** Rejects a project with another version than it is uploaded as, which could not be resolved. */
export function versionMismatch(
  project: EmbeddedProject,
  version: string,
  source: 'the jar' | 'the POM',
): string | undefined {
  if ((project.version ?? version) === version) return undefined
  return `${source} has version ${project.version}, not ${version}`
}

/** Returns the extension of the file without which a POM's version is listed but unusable. */
export function requiredExtension(pom: Uint8Array): string | undefined {
  const facts = parsePom(pom)
  if (!facts.ok || facts.value.relocation !== undefined) return undefined
  // The files of other packagings depend on their plugins.
  const { packaging } = facts.value
  return ARCHIVE.test(`.${packaging}`) ? packaging : undefined
}

export function missingMainFile(pomFile: string, extension: string, repository: string): string {
  return `${pomFile} has packaging ${extension}, but the ${extension} file is missing from ${repository}`
}

/** Without a POM, Maven warns and takes the file; Gradle does not look for it. */
export function missingPomWarning(gav: Gav): string {
  return `${formatGav(gav)} is not complete: it has no POM yet, and Gradle needs one.`
}

/** Warns if builds get this version from an upstream. A fat jar's name may not give it away. */
export function shadowingWarning({ artifact, found }: ArtifactSource): string | undefined {
  if (found?.url === undefined) return undefined
  return `builds currently get ${artifact} from the proxy ${found.repository}. After this upload, all builds may get your file instead.`
}
