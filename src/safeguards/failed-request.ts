/** Extracts a build's failed request from an error message, a URL or coordinates. */

import { decodePath } from '../base/text.ts'
import {
  artifactPath,
  baseVersionOf,
  formatGav,
  parseCoordinates,
  readLayout,
} from '../maven/model/index.ts'

export type FailedRequest = {
  readonly groupId: string
  readonly artifactId: string
  /** Requested version. Undefined for a version range, and for a request for the version list. */
  readonly version?: string | undefined
  /** The file's path in the repository, if the text identifies a file. */
  readonly path?: string | undefined
  readonly repository?: string | undefined
  /** The host and port of the URL, without its credentials. */
  readonly host?: string | undefined
  readonly isDeploy: boolean
  readonly status?: number | undefined
  /** Who was denied, if the text includes the server's reason for a 403. */
  readonly denied?: DeniedSender | undefined
}

export type DeniedSender = {
  /** A cluster token's name, `user:<name>` or `trust:<rule>`. */
  readonly name: string
  /** The user's personal token and its limit, if that limit was the cause. */
  readonly token?: { readonly name: string; readonly limit: string } | undefined
}

type Subject = Pick<FailedRequest, 'groupId' | 'artifactId' | 'version' | 'path'>

/**
 * Phrases that Maven, Gradle and sbt print before the failed coordinates. They are needed because a
 * log also contains the coordinates of the project, of plugins and of successful downloads.
 */
const BEFORE_COORDINATES = [
  'Could not (?:find|transfer|resolve)(?: artifact| metadata)?',
  'Could not find any (?:matches for|version that matches)',
  'Failure to (?:find|transfer)',
  'could not be resolved:',
  'could not resolve plugin artifact',
  'No versions available for',
  'Error downloading',
  'Error resolving version for plugin',
  'The POM for',
].join('|')

/** Matches Maven's message for a cached failure, which starts with the coordinates. */
const CACHED_FAILURE = /(?<!\S)(?=\S+ was not found in )/

const COORDINATES = /([\w.-]+:[^\s:][^\s']*)/

const FAILURE = new RegExp(
  `(?:(?:${BEFORE_COORDINATES}) '?|${CACHED_FAILURE.source})${COORDINATES.source}`,
)

/** Matches Gradle's and sbt's failures that name a file only by its URL. */
const FAILED_URL = /Could not (?:GET|HEAD|PUT|get resource) '|Could not find \S+ \(|\[error\]/
const ANY_URL = /https?:\/\/[^\s'"()<>]+/
const REPOSITORY_PATH = /\/repository\/([\w-]+)\/?(.*)/
const DEPLOY =
  /Failed to deploy|Failed to publish|Could not PUT|maven-deploy-plugin:\S+ \(\S+\) on project|\((?:\S+ \/ )?publish\)/
const STATUS =
  /(?:status(?: code)?|return code is|response code)(?::? |=)([45]\d\d)\b|\(([45]\d\d)\)/i

/** The statuses that build tools put into words. */
const WORDED_STATUSES = [
  [401, /unauthorized: http/],
  [403, /forbidden: http/],
  [404, /Could not find|Failure to find|was not found in|(?:not found|NotFoundException): http/],
] as const

/** Matches the start of Maven's and Gradle's general advice, which links to their manuals. */
const ADVICE = /\[Help 1\]|\* Try:/

/** Match the server's reasons for a 403. A build's log has only their text. */
const DENIED_TOKEN = /the token '(\S{1,262})' (?:has no permission|may not|is not allowed)/i
const LIMITED_TOKEN = /the token '([\w-]{1,63})' ([\w ]{1,50}), although (\S{1,256}) may /

/** Matches ANSI colour codes, as found in CI logs. */
const COLOUR = /\p{Cc}\[[\d;]*m/gu

/** Matches a version that is not fixed: a range, `1.+`, `LATEST`, `RELEASE` or `latest.release`. */
const DYNAMIC_VERSION = /^[[(]|\+$|^(?:LATEST|RELEASE|latest\.\w+)$/

/** Matches `<group path>/<artifactId>/<version>`, where the version starts with a digit. */
const VERSION_DIRECTORY = /^(.+)\/([^/]+)\/(\d[^/]*)\/?$/

/** Parses the first failure in a log. Returns undefined if the text identifies no artifact. */
export function readFailedRequest(pasted: string): FailedRequest | undefined {
  const text = pasted.replace(COLOUR, '').trim()
  const failure = FAILURE.exec(text)
  const failureIndex = failure?.index ?? Math.max(0, text.search(FAILED_URL))
  const [rest = ''] = text.slice(failureIndex).split(ADVICE, 1)
  const urlText = findUrl(rest)
  const url = URL.canParse(urlText) ? new URL(urlText) : undefined
  const [, repository, path = ''] = REPOSITORY_PATH.exec(url?.pathname ?? '') ?? []
  const failedCoordinates = failure?.[1]?.replace(/[.,:]$/, '')
  const subject =
    failedCoordinates === undefined
      ? (parsePathSubject(decodePath(path)) ?? parseCoordinatesSubject(text))
      : parseCoordinatesSubject(failedCoordinates)
  if (subject === undefined) return undefined
  const status = findStatus(rest)
  const denied = status === undefined || status === 403 ? findDenied(rest) : undefined
  return { ...subject, repository, host: url?.host, isDeploy: DEPLOY.test(text), status, denied }
}

function findDenied(text: string): DeniedSender | undefined {
  const [, tokenName, limit = '', user] = LIMITED_TOKEN.exec(text) ?? []
  if (tokenName !== undefined) return { name: `user:${user}`, token: { name: tokenName, limit } }
  const [, name] = DENIED_TOKEN.exec(text) ?? []
  return name === undefined ? undefined : { name }
}

function findStatus(text: string): number | undefined {
  const match = STATUS.exec(text)
  if (match === null) return WORDED_STATUSES.find(([, words]) => words.test(text))?.[0]
  const [, labeledStatus, parenthesizedStatus] = match
  return Number(labeledStatus ?? parenthesizedStatus)
}

function findUrl(text: string): string {
  return ANY_URL.exec(text)?.[0].replace(/[.,:]+$/, '') ?? ''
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

function parseCoordinatesSubject(text: string): Subject | undefined {
  if (/\s/.test(text)) return undefined
  const name = text.replace(/\/maven-metadata\.xml$/, '')
  const [groupId = '', artifactId = '', ...others] = name.split(':')
  // `name:version` has no groupId.
  if (others.length === 0 && /^\d/.test(artifactId)) return undefined
  const isDynamic = DYNAMIC_VERSION.test(others.at(-1) ?? '')
  if (others.length === 0 || isDynamic) return ifValid({ groupId, artifactId })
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
