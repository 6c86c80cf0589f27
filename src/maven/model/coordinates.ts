import { err, ok, type Result } from '../../base/result.ts'
import { checkPath } from './path.ts'
import { baseVersionOf } from './version.ts'

export type Coordinates = {
  readonly groupId: string
  readonly artifactId: string
  /** As in the file's name: timestamp and build number included for a deployed snapshot. */
  readonly version: string
  readonly classifier?: string
  /** Without the leading dot, such as `jar` or `tar.gz.asc`; empty for a file without one. */
  readonly extension: string
}

export type Gav = {
  readonly groupId: string
  readonly artifactId: string
  readonly version: string
}

export function formatGav({ groupId, artifactId, version }: Gav): string {
  return `${groupId}:${artifactId}:${version}`
}

/** Which of a version's files it is. */
export type FileKind = {
  readonly classifier?: string | undefined
  readonly extension: string
}

/** `detail` says what is wrong and what is allowed, for the user to read. */
export type CoordinatesRefusal = { readonly kind: 'bad-coordinates'; readonly detail: string }

/**
 * Reads `group:artifact:version`, Maven's `group:artifact:extension[:classifier]:version` and
 * Gradle's `group:artifact:version[:classifier]@extension`, and checks them: the coordinates have a
 * path in a repository.
 */
export function parseCoordinates(text: string): Result<Coordinates, CoordinatesRefusal> {
  const coordinates = splitMaven(text) ?? splitGradle(text)
  if (coordinates === undefined) {
    return refuse(
      `"${text}" is not valid. Write group:artifact:version, group:artifact:extension:version, group:artifact:extension:classifier:version or group:artifact:version:classifier@extension.`,
    )
  }
  for (const name of ['groupId', 'artifactId'] as const) {
    if (!IDENTIFIER.test(coordinates[name])) {
      return refuse(
        `The ${name} "${coordinates[name]}" may contain only letters, digits, ".", "_" and "-" (Maven's rule).`,
      )
    }
  }
  const { version, classifier = '', extension } = coordinates
  if (ASKS_FOR_OTHERS.test(version)) {
    return refuse(`Maven resolves ${version} dynamically. Specify an exact version.`)
  }
  if (version === '' || [version, classifier, extension].some((part) => part.includes('/'))) {
    return refuse(
      `"${text}" has an empty version, or a slash in its version, classifier or extension.`,
    )
  }
  // Everything else is left to the path rules, so that every stored file can be named.
  const path = checkPath(artifactPath(coordinates))
  return path.ok
    ? ok(coordinates)
    : refuse(`"${text}" does not identify a file. ${path.error.detail}`)
}

/** The shortest of Maven's forms. `parseCoordinates` gives the same coordinates back. */
export function formatCoordinates(coordinates: Coordinates): string {
  const { groupId, artifactId, version, classifier, extension } = coordinates
  if (classifier !== undefined || `${extension}${version}`.includes('@')) {
    return `${groupId}:${artifactId}:${extension}:${classifier ?? ''}:${version}`
  }
  if (extension !== 'jar') return `${groupId}:${artifactId}:${extension}:${version}`
  return `${groupId}:${artifactId}:${version}`
}

/**
 * The file's path in a repository, in Maven's default layout (maven-resolver's
 * Maven2RepositoryLayoutFactory).
 */
export function artifactPath(coordinates: Coordinates): string {
  const { groupId, artifactId, version } = coordinates
  const directory = `${groupId.replaceAll('.', '/')}/${artifactId}/${baseVersionOf(version)}`
  return `${directory}/${artifactId}-${version}${endingOf(coordinates)}`
}

/**
 * The part of a file's name after the version: the same text for `type1` with `img.gz` and for
 * `type1.img` with `gz`.
 */
export function endingOf({ classifier, extension }: FileKind): string {
  const qualifier = classifier === undefined ? '' : `-${classifier}`
  return extension === '' ? qualifier : `${qualifier}.${extension}`
}

/** Maven's DefaultModelValidator. */
const IDENTIFIER = /^[A-Za-z0-9_.-]+$/

/** A range, or one of the two words that Maven replaces. */
const ASKS_FOR_OTHERS = /^(?:[[(].*[\])]|LATEST|RELEASE)$/

function splitMaven(text: string): Coordinates | undefined {
  const parts = text.split(':')
  // With fewer parts an @ begins Gradle's extension.
  if (parts.length < (text.includes('@') ? 5 : 3) || parts.length > 5) return undefined
  const [groupId = '', artifactId = ''] = parts
  const version = parts.at(-1) ?? ''
  const extension = parts.length === 3 ? 'jar' : (parts[2] ?? '')
  const classifier = parts.length === 5 ? parts[3] : undefined
  return assemble({ groupId, artifactId, version, extension }, classifier)
}

function splitGradle(text: string): Coordinates | undefined {
  const [notation = '', extension = '', ...more] = text.split('@')
  const [groupId = '', artifactId = '', version, classifier, ...rest] = notation.split(':')
  if (version === undefined || extension === '' || more.length > 0 || rest.length > 0) {
    return undefined
  }
  return assemble({ groupId, artifactId, version, extension }, classifier)
}

function assemble(coordinates: Coordinates, classifier: string | undefined): Coordinates {
  return classifier === undefined || classifier === ''
    ? coordinates
    : { ...coordinates, classifier }
}

function refuse(detail: string): {
  readonly ok: false
  readonly error: CoordinatesRefusal
} {
  return err({ kind: 'bad-coordinates', detail })
}
