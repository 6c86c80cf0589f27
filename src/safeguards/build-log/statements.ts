/** Reads what an error says about requests, such as "Could not GET 'URL'. Received status 403". */
import { formatGa } from '../../maven/model/index.ts'
import {
  type BuildFailure,
  type BuildTool,
  type DeniedSender,
  parseCoordinatesSubject,
  parseRequestUrl,
  type Subject,
} from '../failed-request.ts'
import { GRADLE_CAUSE } from './errors.ts'

/** A failed request in one repository. */
export type Mention = { readonly failure: BuildFailure; readonly subject: Subject | undefined }

/** The beginnings of statements that mean 404. */
const NOT_FOUND = [
  'Could not find (?:artifact (?!\\S+ at )|metadata |any [mv]|\\S+(?::\\w| \\(\\S+:))',
  'could not resolve plugin',
  'Failure to find',
  'No versions available',
  'Error resolving version',
  'Error downloading',
  'unresolved dependency',
  '(?:not found|NotFoundException): http',
  '(?<!\\S)\\S+ was not found in http',
].join('|')

/** The beginnings of other statements. Some only wrap the next one, and name its coordinates. */
const OTHER = [
  'Could not ',
  'Failure to transfer',
  'Failed to (?:list|read artifact)',
  'Unable to load',
  'No cached ',
  'Cannot access ',
  '(?:unauthorized|forbidden): http',
  'download error',
  'PUT operation',
  'Server redirected',
].join('|')

const BEFORE_STATEMENT = new RegExp(`(?=${NOT_FOUND}|${OTHER}|(?<!\\()Server returned)`)

const WORDED_STATUSES = [
  [404, new RegExp(`^(?:${NOT_FOUND})`)],
  [401, /^unauthorized/],
  [403, /^forbidden/],
  [409, /^PUT operation failed because the destination file exists/],
] as const

const FAULTS = [
  ['offline', /^No cached|^Cannot access .* in offline mode/],
  ['login-loop', /^Server redirected too many/],
  ['transfer', /^(?:Could not (?:transfer|GET|HEAD|PUT)|Failure to transfer|download error)/],
  ['unreadable', /^Could not parse.*\n.*> \w/],
] as const

/** Matches coordinates, including Ivy's `group#artifact;version`. */
const COORDINATES =
  /(?<![^\s'(])[\w.-]+[:#](?:[a-z_]|\d(?=[\w.-]*:\w))[\w.-]*(?:[:;][^\s']*|\/maven-metadata\.xml)?/i
export const URLS = /https?:\/\/[^\s'"()<>]*[^\s'"()<>.,:\]]/g
const STATUS = /(?:status(?: code)?|return code is|response code)(?::? |=)([45]\d\d)\b/i

/** Matches the title and the detail of the server's answer, in each tool's format. */
const ANSWER =
  /(?:title=('?)|from server: |reason ?phrase: ?|status(?::| code) \d+:? (?!from))(.+?)(?:, detail=\1(.+?)(?:, instance=|, \]|$)| \(\d+\)|; Response| ->|$)/im

/** Matches Maven's or sbt's reason for a failure without a status. */
const FAULT_REASON = /(?:\): |Caught )(.+?)(?: ->| while downloading| and '| @ |$)/m

const DEPLOY =
  /Failed to (?:deploy|publish|retrieve remote meta)|(?:not|:) PUT |\((?:\S+ \/ )?publish\w*\)/

/** Limit on a quoted answer. The server's longest are about half as long. */
const QUOTE_LENGTH_MAX = 1_500

/** Matches the wrapper of a failure that arose while the tool read a library's POM. */
const READING_POM = /^(?:Failed to read artifact|Could not parse POM)/

/** Match the server's reasons for a 403. A build's log has only their text. */
const DENIED_TOKEN = /the token '(\S{1,262})' (?:has no permission|may not|is not allowed)/i
const LIMITED_TOKEN = /the token '([\w-]{1,63})' ([\w ]{1,50}), although (\S{1,256}) may /

export function readMentions(error: string, tool: BuildTool | undefined): Mention[] {
  const isDeploy = DEPLOY.test(error)
  const [, ...statements] = ` ${error}`.split(BEFORE_STATEMENT)
  const isRepeated = /failed to transfer from \S+ during a previous/.test(error)
  let latest: Subject | undefined
  let dependent: Subject | undefined
  return statements.flatMap((statement) => {
    // The server's answer may name other artifacts and URLs.
    const [head = ''] = statement.split(/\n|title=|from server|reason ?phrase|\[Help/i, 1)
    const named = readCoordinates(head)
    const [, requiredBy] = /Required by:\n.*?(\S*)$/m.exec(statement) ?? []
    if (requiredBy !== undefined) dependent = readCoordinates(requiredBy)
    latest = named ?? latest
    if (READING_POM.test(statement)) dependent = latest
    const outcome = readOutcome(statement)
    if (outcome === undefined) return []
    const hasUrlsBelow = /Searched in the following|destination: /.test(statement)
    const serverId = /(?:from\/to|in) (\S+) \(http/.exec(head)?.[1]
    return ((hasUrlsBelow ? statement : head).match(URLS) ?? ['']).map((url) => {
      const { subject: inUrl, path, host, repository } = parseRequestUrl(url)
      const isAboutLatest = url
        ? url.includes(`/${latest?.artifactId}/`)
        : outcome.fault === 'offline'
      const known = named ?? (isAboutLatest ? latest : undefined)
      const subject = known ? { ...known, path: known.path ?? inUrl?.path } : inUrl
      // The URL in the build has more after the repository's name.
      const isStray = known && path && !path.replaceAll('/', '.').startsWith(known.groupId)
      const isOwnPom = dependent?.artifactId === subject?.artifactId
      const neededBy = dependent?.version && !isOwnPom ? nameOf(dependent) : undefined
      const place = { host, repository: isStray ? undefined : repository, serverId }
      const failure = { tool, isDeploy, neededBy, ...place, ...outcome }
      return { failure: { isCached: isRepeated && outcome.status !== 404, ...failure }, subject }
    })
  })
}

export function nameOf(subject: Subject | undefined): string | undefined {
  return subject && `${formatGa(subject)}:${subject.version ?? ''}`
}

export function readCoordinates(text: string): Subject | undefined {
  const [found = ''] = COORDINATES.exec(text) ?? []
  const name = found.replace(/[#;]/g, ':').replace(/[.,:]$/, '')
  // A closing parenthesis ends either a range or a remark.
  return parseCoordinatesSubject(name.replace(/^([^[(]*)\)$/, '$1'))
}

export function readOutcome(statement: string): BuildFailure | undefined {
  const worded = WORDED_STATUSES.find(([, pattern]) => pattern.test(statement))?.[0]
  const status = worded ?? Number(STATUS.exec(statement)?.[1])
  if (!status) {
    const fault = FAULTS.find(([, pattern]) => pattern.test(statement))?.[0]
    const reason = [...statement.matchAll(GRADLE_CAUSE)].at(-1) ?? FAULT_REASON.exec(statement)
    return fault && { fault, quote: reason?.[1] }
  }
  const [, , title = '', detail = ''] = worded ? [] : (ANSWER.exec(statement) ?? [])
  const answer = detail.startsWith(title) ? detail : `${title}. ${detail}`
  return {
    status,
    ...(statement.includes('during a previous attempt') && { isCached: true }),
    quote: answer.slice(0, QUOTE_LENGTH_MAX).replace(/[. ]+$/, '') || undefined,
    denied: status === 403 ? readDenied(statement) : undefined,
  }
}

function readDenied(text: string): DeniedSender | undefined {
  const [, tokenName, limit = '', user] = LIMITED_TOKEN.exec(text) ?? []
  if (tokenName !== undefined) return { name: `user:${user}`, token: { name: tokenName, limit } }
  const [, name] = DENIED_TOKEN.exec(text) ?? []
  return name === undefined ? undefined : { name }
}
