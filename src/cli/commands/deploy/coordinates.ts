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
  /** POM file to read the project from, instead of the jar. */
  readonly pom?: string
  readonly group?: string
  readonly artifact?: string
  readonly version?: string
  readonly classifier?: string
}

/** The coordinates to deploy a file under, and the project that supplied them, if any. */
export type Target = {
  readonly coordinates: Coordinates
  readonly project: EmbeddedProject | undefined
}

/**
 * Determines the coordinates of `fileName` from the flags and the projects embedded in the file. If
 * there are several projects, it picks the project that the flags select, or else the project that
 * matches the file name.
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
  const classifier = flags.classifier ?? parseClassifier(stem, artifactId, version)
  const coordinates = { groupId, artifactId, version, extension, ...(classifier && { classifier }) }
  const checked = parseCoordinates(formatCoordinates(coordinates))
  if (!checked.ok) return err(badUsage(checked.error.detail))
  return ok({ coordinates, project: project.value })
}

/**
 * Rejects a POM whose artifact or version differs from the target coordinates, because builds could
 * not resolve the result.
 */
export function checkProject(
  { coordinates, project }: Target,
  { pom }: { readonly pom?: string },
): Result<void, Failure> {
  if (project === undefined) {
    if (pom === undefined) return ok(undefined)
    return err(refused(`${pom} does not match --group and --artifact`))
  }
  const projectSource = pom === undefined ? 'the jar' : 'the POM'
  const mismatch = versionMismatch(project, coordinates.version, projectSource)
  if (mismatch === undefined) return ok(undefined)
  return err(
    refused(mismatch, 'Build with that version, or specify a matching POM with --pom <file>.'),
  )
}

/** Standard classifiers. They are recognized even in a file name without a version. */
const STANDARD_CLASSIFIER = /^(?:sources|javadoc|tests|test-sources|test-javadoc)$/

/** A leading `-SNAPSHOT`, or its timestamped form, such as `-20240102.030405-1`. */
const SNAPSHOT_QUALIFIER = /^-(?:SNAPSHOT|[0-9]{8}\.[0-9]{6}-[0-9]+)(?=-|$)/

/**
 * Returns the classifier in a file name: the part after the artifactId and version, such as
 * `sources` or `shaded`. The version may be a timestamped SNAPSHOT, or be omitted before a standard
 * classifier. Returns undefined if the name has any other form.
 */
function parseClassifier(stem: string, artifactId: string, version: string): string | undefined {
  if (!stem.startsWith(`${artifactId}-`)) return undefined
  const rest = stem.slice(artifactId.length + 1)
  if (STANDARD_CLASSIFIER.test(rest)) return rest
  const release = version.replace(/-SNAPSHOT$/, '')
  if (!rest.startsWith(release)) return undefined
  const suffix = rest.slice(release.length).replace(SNAPSHOT_QUALIFIER, '')
  if (!suffix.startsWith('-')) return undefined
  return suffix.slice(1) || undefined
}
