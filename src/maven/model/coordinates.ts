import { err, ok, type Result } from '../../base/result.ts'
import { checkPath } from './path.ts'
import { baseVersionOf } from './version.ts'

export type Coordinates = {
  readonly groupId: string
  readonly artifactId: string
  /** The version in the file name. For a deployed SNAPSHOT it has a timestamp and build number. */
  readonly version: string
  readonly classifier?: string
  /** Extension without the leading dot, such as `jar` or `tar.gz.asc`. Empty if there is none. */
  readonly extension: string
}

export type Gav = {
  readonly groupId: string
  readonly artifactId: string
  readonly version: string
}

/** Formats `groupId:artifactId`, which names an artifact in all its versions. */
export function formatGa({ groupId, artifactId }: Omit<Gav, 'version'>): string {
  return `${groupId}:${artifactId}`
}

export function formatGav({ groupId, artifactId, version }: Gav): string {
  return `${groupId}:${artifactId}:${version}`
}

/** Parses `groupId:artifactId:version` without validating it. Missing fields become empty strings. */
export function parseGav(name: string): Gav {
  const [groupId = '', artifactId = '', version = ''] = name.split(':')
  return { groupId, artifactId, version }
}

/** The classifier and extension, which distinguish the files of one version. */
export type FileKind = {
  readonly classifier?: string | undefined
  readonly extension: string
}

/** An error for invalid coordinates. `detail` tells the user what is wrong and what is allowed. */
export type CoordinatesRefusal = { readonly kind: 'bad-coordinates'; readonly detail: string }

/**
 * Parses `group:artifact:version`, Maven's `group:artifact:extension[:classifier]:version` or
 * Gradle's `group:artifact:version[:classifier]@extension`. Fails unless the coordinates map to a
 * valid repository path.
 */
export function parseCoordinates(text: string): Result<Coordinates, CoordinatesRefusal> {
  const coordinates = splitMaven(text) ?? splitGradle(text)
  if (coordinates === undefined) {
    return badCoordinates(
      `"${text}" is not valid. Write group:artifact:version, group:artifact:extension:version, group:artifact:extension:classifier:version or group:artifact:version:classifier@extension.`,
    )
  }
  for (const name of ['groupId', 'artifactId'] as const) {
    if (!IDENTIFIER.test(coordinates[name])) {
      return badCoordinates(
        `The ${name} "${coordinates[name]}" may contain only letters, digits, ".", "_" and "-" (Maven's rule).`,
      )
    }
  }
  const { version, classifier = '', extension } = coordinates
  if (DYNAMIC_VERSION.test(version)) {
    return badCoordinates(`Maven resolves ${version} dynamically. Specify an exact version.`)
  }
  if (version === '' || [version, classifier, extension].some((part) => part.includes('/'))) {
    return badCoordinates(
      `"${text}" has an empty version, or a slash in its version, classifier or extension.`,
    )
  }
  // The version, classifier and extension only have to follow the path rules, like any stored file.
  const path = checkPath(artifactPath(coordinates))
  return path.ok
    ? ok(coordinates)
    : badCoordinates(`"${text}" does not identify a file. ${path.error.detail}`)
}

/** Formats coordinates in Maven's shortest notation. This is the inverse of `parseCoordinates`. */
export function formatCoordinates(coordinates: Coordinates): string {
  const { groupId, artifactId, version, classifier, extension } = coordinates
  // In a shorter notation, an `@` would be parsed as the start of Gradle's extension.
  const hasAtSign = extension.includes('@') || version.includes('@')
  if (classifier !== undefined || hasAtSign) {
    return `${groupId}:${artifactId}:${extension}:${classifier ?? ''}:${version}`
  }
  if (extension !== 'jar') return `${groupId}:${artifactId}:${extension}:${version}`
  return formatGav(coordinates)
}

/**
 * Returns the file's path in Maven's default layout, like maven-resolver's
 * `Maven2RepositoryLayoutFactory`.
 */
export function artifactPath(coordinates: Coordinates): string {
  const { groupId, artifactId, version } = coordinates
  const directory = `${groupId.replaceAll('.', '/')}/${artifactId}/${baseVersionOf(version)}`
  return `${directory}/${artifactId}-${version}${endingOf(coordinates)}`
}

/**
 * Returns the *ending* of a file name: the part after the version. Different kinds can share an
 * ending, such as the classifier `type1` with `img.gz` and the classifier `type1.img` with `gz`.
 */
export function endingOf({ classifier, extension }: FileKind): string {
  const qualifier = classifier === undefined ? '' : `-${classifier}`
  return extension === '' ? qualifier : `${qualifier}.${extension}`
}

/** A valid groupId or artifactId, according to Maven's `DefaultModelValidator`. */
const IDENTIFIER = /^[A-Za-z0-9_.-]+$/

/** A version that Maven resolves dynamically: a range, `LATEST` or `RELEASE`. */
const DYNAMIC_VERSION = /^(?:[[(].*[\])]|LATEST|RELEASE)$/

function splitMaven(text: string): Coordinates | undefined {
  const parts = text.split(':')
  // With fewer than five parts, an `@` introduces Gradle's extension.
  const partsMin = text.includes('@') ? 5 : 3
  if (parts.length < partsMin || parts.length > 5) return undefined
  const [groupId = '', artifactId = ''] = parts
  const version = parts.at(-1) ?? ''
  const extension = parts.length === 3 ? 'jar' : (parts[2] ?? '')
  const classifier = parts.length === 5 ? parts[3] : undefined
  return withClassifier({ groupId, artifactId, version, extension }, classifier)
}

function splitGradle(text: string): Coordinates | undefined {
  const [notation = '', extension = '', ...more] = text.split('@')
  const [groupId = '', artifactId = '', version, classifier, ...rest] = notation.split(':')
  if (version === undefined || extension === '' || more.length > 0 || rest.length > 0) {
    return undefined
  }
  return withClassifier({ groupId, artifactId, version, extension }, classifier)
}

function withClassifier(coordinates: Coordinates, classifier: string | undefined): Coordinates {
  return classifier === undefined || classifier === ''
    ? coordinates
    : { ...coordinates, classifier }
}

function badCoordinates(detail: string): {
  readonly ok: false
  readonly error: CoordinatesRefusal
} {
  return err({ kind: 'bad-coordinates', detail })
}
