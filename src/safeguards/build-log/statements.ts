/** Reads what an error says about requests, such as "Could not GET 'URL'. Received status 403". */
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
  'Failed to list',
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

/** Match the server's reasons for a 403. A build's log has only their text. */
const DENIED_TOKEN = /the token '(\S{1,262})' (?:has no permission|may not|is not allowed)/i
const LIMITED_TOKEN = /the token '([\w-]{1,63})' ([\w ]{1,50}), although (\S{1,256}) may /

export function readMentions(error: string, tool: BuildTool | undefined): Mention[] {
  const isDeploy = DEPLOY.test(error)
  const [, ...statements] = ` ${error}`.split(BEFORE_STATEMENT)
  let latest: Subject | undefined
  return statements.flatMap((statement) => {
    // The server's answer may name other artifacts and URLs.
    const [head = ''] = statement.split(/\n|title=|from server|reason ?phrase|\[Help/i, 1)
    const named = readCoordinates(head)
    latest = named ?? latest
    const outcome = readOutcome(statement)
    if (outcome === undefined) return []
    const hasUrlsBelow = /Searched in the following|destination: /.test(statement)
    return ((hasUrlsBelow ? statement : head).match(URLS) ?? ['']).map((url) => {
      const { subject: inUrl, ...place } = parseRequestUrl(url)
      const isAboutLatest = url
        ? url.includes(`/${latest?.artifactId}/`)
        : outcome.fault === 'offline'
      const known = named ?? (isAboutLatest ? latest : undefined)
      const subject = known ? { ...known, path: known.path ?? inUrl?.path } : inUrl
      return { failure: { tool, isDeploy, ...place, ...outcome }, subject }
    })
  })
}

export function readCoordinates(text: string): Subject | undefined {
  const [found = ''] = COORDINATES.exec(text) ?? []
  const name = found.replace(/[#;]/g, ':').replace(/[.,:]$/, '')
  // A closing parenthesis ends either a range or a remark.
  return parseCoordinatesSubject(name.replace(/^([^[(]*)\)$/, '$1'))
}

export function readOutcome(statement: string): Omit<BuildFailure, 'isDeploy'> | undefined {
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
    fault: statement.includes('during a previous attempt') ? 'cached' : undefined,
    quote: answer.replace(/[. ]+$/, '') || undefined,
    denied: status === 403 ? readDenied(statement) : undefined,
  }
}

function readDenied(text: string): DeniedSender | undefined {
  const [, tokenName, limit = '', user] = LIMITED_TOKEN.exec(text) ?? []
  if (tokenName !== undefined) return { name: `user:${user}`, token: { name: tokenName, limit } }
  const [, name] = DENIED_TOKEN.exec(text) ?? []
  return name === undefined ? undefined : { name }
}
