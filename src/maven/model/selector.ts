/**
 * Parses the target of commands like `aether delete`: a group, an artifact, a version or a path.
 */
import { ok, type Result } from '../../base/result.ts'
import { artifactPath, parseCoordinates } from './coordinates.ts'
import { checkPath } from './path.ts'
import { invalidValue, type Refusal } from './refusal.ts'
import { baseVersionOf } from './version.ts'

/** A parsed target. `path` is its directory or file in the repository, without a trailing slash. */
export type Selector = ArtifactSelector | PathSelector

/** A `group` is narrower than its directory: see `isInGroup`. */
export type PathSelector = { readonly kind: 'path' | 'group'; readonly path: string }

export type ArtifactSelector = {
  readonly kind: 'artifact'
  readonly path: string
  readonly groupId: string
  readonly artifactId: string
  readonly artifactDirectory: string
  /** The selected version. Undefined selects all versions. */
  readonly version: string | undefined
}

/** Parses `g`, `g:a`, `g:a:v`, the coordinates of one file, or a path that contains a slash. */
export function parseSelector(text: string): Result<Selector, Refusal> {
  const parts = text.split(':')
  if (parts.length === 1) {
    const path = text.includes('/') ? text.replace(/(?<=.)\/$/, '') : text.replaceAll('.', '/')
    const isValid = !path.split('/').includes('') && checkPath(path).ok
    // A single name may also be a file at the top, and is no artifact's directory.
    const kind = text.includes('/') || !text.includes('.') ? 'path' : 'group'
    return isValid ? ok({ kind, path }) : notASelector(text)
  }
  if (parts.length <= 3 && !text.includes('@')) return parseArtifactSelector(text)
  const file = parseCoordinates(text)
  if (!file.ok) return invalidValue(text, file.error.detail)
  return ok({ kind: 'path', path: artifactPath(file.value) })
}

/** Parses `g:a` or `g:a:v`. */
export function parseArtifactSelector(text: string): Result<ArtifactSelector, Refusal> {
  const [groupId = '', artifactId, version, ...rest] = text.split(':')
  if (artifactId === undefined || rest.length > 0) {
    const detail = `"${text}" is not group:artifact or group:artifact:version.`
    return invalidValue(text, detail)
  }
  // Validate the parts as the coordinates of a jar, with a placeholder for a missing version.
  const checked = parseCoordinates(`${groupId}:${artifactId}:jar::${version ?? '1'}`)
  if (!checked.ok) return invalidValue(text, checked.error.detail)
  if (version !== undefined && baseVersionOf(version) !== version) {
    const detail = `${version} is a single SNAPSHOT build. Specify the base version instead: ${baseVersionOf(version)}.`
    return invalidValue(text, detail)
  }
  const artifactDirectory = `${groupId.replaceAll('.', '/')}/${artifactId}`
  const path = version === undefined ? artifactDirectory : `${artifactDirectory}/${version}`
  return ok({ kind: 'artifact', path, groupId, artifactId, artifactDirectory, version })
}

/** Reports whether the artifactId in `g:a:v` ends with `*`, and therefore matches by prefix. */
export function isPattern(text: string): boolean {
  return /^[^:]*:[^:*]*\*:/.test(text)
}

/** Returns the groupId of the artifact in this directory. */
export function groupIdOfArtifact(artifactDirectory: string): string {
  return parentOf(artifactDirectory).replaceAll('/', '.')
}

/** Returns `g:a:v` for a version of the artifact in this directory. */
export function versionName(artifactDirectory: string, version: string): string {
  const artifactId = artifactDirectory.slice(artifactDirectory.lastIndexOf('/') + 1)
  return `${groupIdOfArtifact(artifactDirectory)}:${artifactId}:${version}`
}

/** Returns the directory that contains `path`, which is empty for the root. */
export function parentOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf('/')))
}

function notASelector(text: string): Result<never, Refusal> {
  const forms = 'group, group:artifact, group:artifact:version, or a path such as com/acme/a.txt'
  return invalidValue(text, `"${text}" is not a valid target. Use ${forms}.`)
}
