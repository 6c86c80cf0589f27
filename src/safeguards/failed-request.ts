/** A build's failed request, and how to read its subject from a URL or coordinates. */

import type { DiagnosedRequest } from '../api-types/diagnosis.ts'
import { decodePath } from '../base/text.ts'
import { rangeOf } from '../maven/dependencies/index.ts'
import {
  artifactPath,
  baseVersionOf,
  formatGav,
  parseCoordinates,
  readLayout,
} from '../maven/model/index.ts'

export type BuildTool = NonNullable<DiagnosedRequest['tool']>

export type Subject = Pick<
  DiagnosedRequest,
  'groupId' | 'artifactId' | 'version' | 'range' | 'path'
>

/** What a log says about a failure, apart from its artifact. */
export type BuildFailure = Omit<DiagnosedRequest, keyof Subject> & {
  /** A failure without a status. `quote` is then the tool's reason. */
  readonly fault?: 'transfer' | 'offline' | 'unreadable' | 'login-loop' | undefined
  /** Who was denied, if the text includes the server's reason for a 403. */
  readonly denied?: DeniedSender | undefined
  /** Maven's id of the repository or mirror. */
  readonly serverId?: string | undefined
  /** Whether Maven warned that it has credentials for `serverId`, but not for this host. */
  readonly isOtherOrigin?: boolean | undefined
}

export type FailedRequest = BuildFailure & Subject

export type DeniedSender = {
  /** A cluster token's name, `user:<name>` or `trust:<rule>`. */
  readonly name: string
  /** The user's personal token and its limit, if that limit was the cause. */
  readonly token?: { readonly name: string; readonly limit: string } | undefined
}

/** Matches the URLs of repositories, also as a stage's view, or in the form of Nexus 2 or Artifactory. */
const REPOSITORY_PATH =
  /\/(?:repository|artifactory|content\/\w+)\/(?:stage-\w+-in\/)?([\w-]+)\/?(.*)/

/** Matches `<group path>/<artifactId>/<version>`, where the version starts with a digit. */
const VERSION_DIRECTORY = /^(.+)\/([^/]+)\/(\d[^/]*)\/?$/

export function parseRequestUrl(text: string) {
  const url = URL.canParse(text) ? new URL(text) : undefined
  const [, repository, path = ''] = REPOSITORY_PATH.exec(url?.pathname ?? '') ?? []
  return { host: url?.host, repository, path, subject: parsePathSubject(decodePath(path)) }
}

/** Extracts the coordinates from the path of a file or of a version directory. */
export function parsePathSubject(path: string): Subject | undefined {
  const parsed = readLayout(path)
  const layout = parsed.kind === 'checksum' ? parsed.target : parsed
  if (layout.kind === 'artifact') {
    const { groupId, artifactId } = layout.coordinates
    return ifValid({ groupId, artifactId, version: layout.baseVersion, path })
  }
  if (layout.kind === 'metadata') {
    const { level } = layout
    if (level.kind !== 'version') return level.artifact && ifValid({ ...level.artifact, path })
    const { groupId, artifactId, baseVersion } = level
    return ifValid({ groupId, artifactId, version: baseVersion, path })
  }
  const [, group = '', artifactId = '', version] = VERSION_DIRECTORY.exec(path) ?? []
  return ifValid({ groupId: group.replaceAll('/', '.'), artifactId, version })
}

export function parseCoordinatesSubject(text: string): Subject | undefined {
  if (/\s/.test(text)) return undefined
  const name = text.replace(/\/maven-metadata\.xml$/, '')
  const [groupId = '', artifactId = '', ...others] = name.split(':')
  // `name:version` has no groupId.
  if (others.length === 0 && /^\d/.test(artifactId)) return undefined
  const range = others.at(-1)
  if (range === undefined || rangeOf(range)) return ifValid({ groupId, artifactId, range })
  const coordinates = parseCoordinates(name)
  if (!coordinates.ok) return undefined
  const hasExtension = others.length > 1
  const path = hasExtension ? artifactPath(coordinates.value) : undefined
  return { groupId, artifactId, version: baseVersionOf(coordinates.value.version), path }
}

/**
 * Returns `subject` if its coordinates are valid in Maven. Valid coordinates cannot put a `.` or
 * `..` segment into a path.
 */
function ifValid(subject: Subject): Subject | undefined {
  const { groupId, artifactId, version = '1' } = subject
  return parseCoordinates(formatGav({ groupId, artifactId, version })).ok ? subject : undefined
}
