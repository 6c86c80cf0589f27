/** What a command such as `aether delete` names: a group, an artifact, a version, or a path. */
import { err, ok, type Result } from '../../base/result.ts'
import { artifactPath, parseCoordinates } from './coordinates.ts'
import { checkPath } from './path.ts'
import { type Refusal, refusal } from './refusal.ts'
import { baseVersionOf } from './version.ts'

/** `path` is that of the directory or file in a repository, without a trailing slash. */
export type Selector = ArtifactSelector | { readonly kind: 'path'; readonly path: string }

export type ArtifactSelector = {
  readonly kind: 'artifact'
  readonly path: string
  readonly groupId: string
  readonly artifactId: string
  /** The artifact's directory. */
  readonly artifactDirectory: string
  /** Undefined selects all versions. */
  readonly version: string | undefined
}

/** Reads `g`, `g:a`, `g:a:v`, the coordinates of one file, or a path with a slash in it. */
export function parseSelector(text: string): Result<Selector, Refusal> {
  const parts = text.split(':')
  if (parts.length === 1) {
    const path = text.includes('/') ? text.replace(/(?<=.)\/$/, '') : text.replaceAll('.', '/')
    const isValid = !path.split('/').includes('') && checkPath(path).ok
    return isValid ? ok({ kind: 'path', path }) : err(notASelector(text))
  }
  if (parts.length <= 3 && !text.includes('@')) return parseArtifactSelector(text)
  const file = parseCoordinates(text)
  if (!file.ok) return err(refusal('invalid', file.error.detail))
  return ok({ kind: 'path', path: artifactPath(file.value) })
}

/** Reads `g:a` or `g:a:v`. */
export function parseArtifactSelector(text: string): Result<ArtifactSelector, Refusal> {
  const [groupId = '', artifactId, version, ...rest] = text.split(':')
  if (artifactId === undefined || rest.length > 0) {
    const detail = `"${text}" is not group:artifact or group:artifact:version.`
    return err(refusal('invalid', detail))
  }
  const checked = parseCoordinates(`${groupId}:${artifactId}:jar::${version ?? '1'}`)
  if (!checked.ok) return err(refusal('invalid', checked.error.detail))
  if (version !== undefined && baseVersionOf(version) !== version) {
    const detail = `${version} is a single SNAPSHOT build. Specify the base version instead: ${baseVersionOf(version)}.`
    return err(refusal('invalid', detail))
  }
  const artifactDirectory = `${groupId.replaceAll('.', '/')}/${artifactId}`
  const path = version === undefined ? artifactDirectory : `${artifactDirectory}/${version}`
  return ok({ kind: 'artifact', path, groupId, artifactId, artifactDirectory, version })
}

/** Whether the artifactId of `g:a:v` ends in `*`, and so names all that begin so. */
export function isPattern(text: string): boolean {
  return /^[^:]*:[^:*]*\*:/.test(text)
}

/** The groupId of the artifact in this directory. */
export function groupIdOfArtifact(artifactDirectory: string): string {
  return parentOf(artifactDirectory).replaceAll('/', '.')
}

/** `g:a:v` of a version of the artifact in this directory. */
export function versionName(artifactDirectory: string, version: string): string {
  return `${groupIdOfArtifact(artifactDirectory)}:${artifactDirectory.slice(artifactDirectory.lastIndexOf('/') + 1)}:${version}`
}

/** The directory that holds `path`; empty for the root. */
export function parentOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf('/')))
}

function notASelector(text: string): Refusal {
  const forms = 'group, group:artifact, group:artifact:version, or a path such as com/acme/a.txt'
  return refusal('invalid', `"${text}" is not a valid target. Use ${forms}.`)
}
