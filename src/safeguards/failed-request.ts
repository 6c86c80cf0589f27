/** Reads what a build requested from its error message, from a URL or from coordinates. */
import { artifactPath, baseVersionOf, parseCoordinates, readLayout } from '../maven/model/index.ts'

export type FailedRequest = {
  readonly groupId: string
  readonly artifactId: string
  /** Absent for the list of versions, and for a range. */
  readonly version?: string | undefined
  /** The file's path in the repository, if the text tells which file it is. */
  readonly path?: string | undefined
  readonly repository?: string | undefined
  /** The host and port of the URL, without its credentials. */
  readonly host?: string | undefined
  readonly isDeploy: boolean
  readonly status?: number | undefined
}

type Subject = Pick<FailedRequest, 'groupId' | 'artifactId' | 'version' | 'path'>

/**
 * What Maven, Gradle and sbt print before the coordinates that failed. A message also names the
 * project and the plugin, and a log the downloads that succeeded.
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

/** Maven repeats a cached failure with the coordinates first. */
const CACHED_FAILURE = /(?<!\S)(?=\S+ was not found in )/

const COORDINATES = /([\w.-]+:[^\s:][^\s']*)/

const FAILURE = new RegExp(
  `(?:(?:${BEFORE_COORDINATES}) '?|${CACHED_FAILURE.source})${COORDINATES.source}`,
)

const FAILED_URL = /Could not (?:GET|HEAD|PUT|get resource) '/
const ANY_URL = /https?:\/\/[^\s'"()<>]+/
const DEPLOY = /Failed to deploy|Failed to publish|Could not PUT/
const STATUS = /(?:status(?: code)?|return code is):? ([45]\d\d)\b|\(([45]\d\d)\)/i

/** Of the colours in a CI log. */
const COLOUR = /\p{Cc}\[[\d;]*m/gu

/** Returns the first failure of a log; undefined if the text names no artifact. */
export function readFailedRequest(pasted: string): FailedRequest | undefined {
  const text = pasted.replace(COLOUR, '').trim()
  const failure = FAILURE.exec(text)
  const rest = text.slice(failure?.index ?? Math.max(0, text.search(FAILED_URL)))
  const url = URL.canParse(urlIn(rest)) ? new URL(urlIn(rest)) : undefined
  const [, repository, path = ''] = /\/repository\/([\w-]+)\/?(.*)/.exec(url?.pathname ?? '') ?? []
  const subject =
    failure?.[1] === undefined
      ? (subjectOfPath(decodePath(path)) ?? subjectOfCoordinates(text))
      : subjectOfCoordinates(failure[1].replace(/[.,:]$/, ''))
  if (subject === undefined) return undefined
  const [, before, after] = STATUS.exec(rest) ?? []
  const status = Number(before ?? after) || undefined
  return { ...subject, repository, host: url?.host, isDeploy: DEPLOY.test(text), status }
}

function urlIn(text: string): string {
  return ANY_URL.exec(text)?.[0].replace(/[.,:]+$/, '') ?? ''
}

function decodePath(path: string): string {
  try {
    return decodeURIComponent(path)
  } catch {
    return path
  }
}

/** Reads the path of a file, or of a version's directory. */
export function subjectOfPath(path: string): Subject | undefined {
  const parsed = readLayout(path)
  const layout = parsed.kind === 'checksum' ? parsed.target : parsed
  if (layout.kind === 'artifact') {
    const { groupId, artifactId } = layout.coordinates
    return checked({ groupId, artifactId, version: layout.baseVersion, path })
  }
  if (layout.kind === 'metadata') {
    const { level } = layout
    if (level.kind !== 'version') return level.artifact && checked({ ...level.artifact, path })
    const { groupId, artifactId, baseVersion } = level
    return checked({ groupId, artifactId, version: baseVersion, path })
  }
  const [, group = '', artifactId = '', version] = /^(.+)\/([^/]+)\/(\d[^/]*)\/?$/.exec(path) ?? []
  return checked({ groupId: group.replaceAll('/', '.'), artifactId, version })
}

function subjectOfCoordinates(text: string): Subject | undefined {
  if (/\s/.test(text)) return undefined
  const name = text.replace(/\/maven-metadata\.xml$/, '')
  const [groupId = '', artifactId = '', ...others] = name.split(':')
  // `name:version` has no groupId.
  if (others.length === 0 && /^\d/.test(artifactId)) return undefined
  const isDynamic = /^[[(]|\+$|^(?:LATEST|RELEASE|latest\.\w+)$/.test(others.at(-1) ?? '')
  if (others.length === 0 || isDynamic) return checked({ groupId, artifactId })
  const coordinates = parseCoordinates(name)
  if (!coordinates.ok) return undefined
  const path = others.length > 1 ? artifactPath(coordinates.value) : undefined
  return { groupId, artifactId, version: baseVersionOf(coordinates.value.version), path }
}

/** Rejects what Maven would not accept, such as dot segments in a path. */
function checked(subject: Subject): Subject | undefined {
  const { groupId, artifactId, version = '1' } = subject
  return parseCoordinates(`${groupId}:${artifactId}:${version}`).ok ? subject : undefined
}
