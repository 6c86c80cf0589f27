import { err, ok, type Result } from '../../../base/result.ts'
import { badUsage, type Failure, refused } from '../../../client/failure.ts'
import { type Coordinates, formatCoordinates, parseCoordinates } from '../../../maven/index.ts'
import {
  chooseProject,
  type EmbeddedProject,
  splitFileName,
} from '../../../safeguards/upload/project-choice.ts'
import { versionMismatch } from '../../../safeguards/upload/version-checks.ts'

/** Coordinates from the command line, which override those in the jar. */
export type CoordinateFlags = {
  /** The POM file that describes the project, instead of the jar. */
  readonly pom?: string
  readonly group?: string
  readonly artifact?: string
  readonly version?: string
  readonly classifier?: string
}

/** The coordinates for a file, and the project in it that they come from, if any. */
export type Target = {
  readonly coordinates: Coordinates
  readonly project: EmbeddedProject | undefined
}

/**
 * Decides the coordinates of the file `fileName` from the flags and the projects found in it. Of
 * several projects it takes the one that the flags name, otherwise the one that the file is named
 * after.
 */
export function chooseCoordinates(
  fileName: string,
  projects: readonly EmbeddedProject[],
  flags: CoordinateFlags,
): Result<Target, Failure> {
  const { stem, extension } = splitFileName(fileName)
  if (extension === '') {
    return err(
      badUsage(`${fileName} has no extension, so it cannot be stored in a Maven repository`),
    )
  }
  const project = chooseProject(stem, projects, flags)
  if (!project.ok) return err(badUsage(project.error.message, project.error.next))
  const groupId = flags.group ?? project.value?.groupId
  const artifactId = flags.artifact ?? project.value?.artifactId
  const version = flags.version ?? project.value?.version
  if (groupId === undefined || artifactId === undefined || version === undefined) {
    const missing = [
      groupId === undefined && '--group',
      artifactId === undefined && '--artifact',
      version === undefined && '--version',
    ].filter(Boolean)
    return err(
      badUsage(
        `cannot determine the coordinates of ${fileName}: it has no complete pom.properties`,
        `Add ${missing.join(', ')}.`,
      ),
    )
  }
  const classifier = flags.classifier ?? classifierIn(stem, artifactId, version)
  const coordinates = { groupId, artifactId, version, extension, ...(classifier && { classifier }) }
  const checked = parseCoordinates(formatCoordinates(coordinates))
  if (!checked.ok) return err(badUsage(checked.error.detail))
  return ok({ coordinates, project: project.value })
}

/**
 * Refuses a POM of another artifact or version than the file is deployed as, which could not be
 * resolved.
 */
export function checkProject(
  { coordinates, project }: Target,
  { pom }: { readonly pom?: string },
): Result<void, Failure> {
  if (project === undefined) {
    if (pom === undefined) return ok(undefined)
    return err(refused(`${pom} does not match --group and --artifact`))
  }
  const mismatch = versionMismatch(
    project,
    coordinates.version,
    pom === undefined ? 'the jar' : 'the POM',
  )
  if (mismatch === undefined) return ok(undefined)
  return err(
    refused(mismatch, 'Build with that version, or specify a matching POM with --pom <file>.'),
  )
}

/** Suffixes that build tools give to additional files, whose names may lack the version. */
const CLASSIFIER = /^(?:sources|javadoc|tests|test-sources|test-javadoc)$/

/**
 * The part after artifactId and version in a file's name, such as `sources` or `shaded`. The
 * version may be that of a SNAPSHOT build, or be missing; anything else in its place is no
 * classifier.
 */
function classifierIn(stem: string, artifactId: string, version: string): string | undefined {
  if (!stem.startsWith(`${artifactId}-`)) return undefined
  const rest = stem.slice(artifactId.length + 1)
  if (CLASSIFIER.test(rest)) return rest
  const release = version.replace(/-SNAPSHOT$/, '')
  if (!rest.startsWith(release)) return undefined
  const ending = rest
    .slice(release.length)
    .replace(/^-(?:SNAPSHOT|[0-9]{8}\.[0-9]{6}-[0-9]+)(?=-|$)/, '')
  return ending.startsWith('-') ? ending.slice(1) || undefined : undefined
}
