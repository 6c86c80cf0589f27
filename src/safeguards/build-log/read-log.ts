/**
 * Finds the requests that made a build fail, in the output of Maven, Gradle or sbt. The patterns
 * allow for any prefix of a line, since CI servers add timestamps and names.
 */
import { isSnapshot, METADATA_FILE } from '../../maven/model/index.ts'
import {
  type BuildFailure,
  type BuildTool,
  type FailedRequest,
  parseRequestUrl,
} from '../failed-request.ts'
import { cleanLog, excerptOf, findErrors, findNotes, findTool, summarize } from './errors.ts'
import {
  type Mention,
  nameOf,
  readCoordinates,
  readMentions,
  readOutcome,
  URLS,
} from './statements.ts'

export type BuildLog = {
  /** The failed requests for artifacts, in the log's order. */
  readonly requests: readonly FailedRequest[]
  /** The first deploy, or request to a repository, that failed without naming an artifact. */
  readonly other?: BuildFailure | undefined
  /** The build's own words for its first error. */
  readonly error?: string | undefined
  /** The first lines of that error. */
  readonly excerpt: readonly string[]
  /** Lines from outside the error that bear on it. */
  readonly notes: readonly string[]
  readonly hasSucceeded: boolean
}

/** Maximum number of requests explained. Further ones usually have the same causes. */
const REQUESTS_MAX = 5

/** Matches the error of a launcher, a wrapper or the JVM, which have no log levels. */
const UNMARKED_ERROR = /^.*(?:(?:Exception|Error|ERROR): |JAVA_HOME).*/m

/** Reads a whole log or a part of it, a URL, or coordinates. */
export function readBuildLog(pasted: string): BuildLog {
  const log = cleanLog(pasted)
  const tool = findTool(log)
  const errors = findErrors(log)
  const mentions = (errors ?? [log]).flatMap((error) => readMentions(error, tool))
  if (mentions.length === 0 && errors === undefined) mentions.push(readFragment(log, tool))
  const warnings = tool === 'Maven' ? readMentions(log, tool).filter(isUnreadVersionList) : []
  const projects = (log.match(/dependencies for project \S+/g) ?? []).map(readCoordinates)
  const byArtifact = Map.groupBy(mentions, ({ subject }) => nameOf(subject))
  const requests = [...byArtifact].flatMap(([name, own]) => {
    const { failure, subject } = mostTelling(own)
    const warning = isDecisive(failure)
      ? undefined
      : warnings.find((it) => nameOf(it.subject) === name)
    if (subject === undefined) return []
    const isSibling = projects.some(
      (it) => it?.groupId === subject.groupId && it.version === subject.version,
    )
    const cause = warning?.failure ?? failure
    return {
      ...cause,
      isDeploy: failure.isDeploy,
      isSibling,
      isParent: !failure.neededBy && log.includes('Non-resolvable parent POM') && !projects[0],
      isOtherOrigin: log.includes(`Not using credentials of server '${cause.serverId}'`),
      ...subject,
    }
  })
  const unmarked = log.includes('\n') ? log.match(UNMARKED_ERROR) : undefined
  const excerpt = (errors ?? unmarked ?? []).map(excerptOf).find((it) => it[0]) ?? []
  const error = summarize(excerpt, tool)
  const isUnknownPrefix = error?.startsWith('No plugin found for prefix')
  const others = isUnknownPrefix ? warnings : byArtifact.get(undefined)
  return {
    requests: requests.slice(0, REQUESTS_MAX),
    other: others
      ?.map(({ failure }) => failure)
      .find((it) => isDecisive(it) && (it.repository || it.isDeploy)),
    error,
    excerpt,
    notes: findNotes(log).filter((note) => requests[0] || !excerpt.join().includes(note)),
    hasSucceeded: errors?.length === 0,
  }
}

/** Reads a text without a known failure: a URL, coordinates, a warning, or another tool's error. */
function readFragment(text: string, tool: BuildTool | undefined): Mention {
  // In a longer text, the first URL is probably a download that worked.
  const line = text.includes('\n') ? '' : text
  const { subject, host, repository } = parseRequestUrl(line.match(URLS)?.[0] ?? '')
  const isNamed = /^\S+$|Could not resolve|The POM for/.test(line) && !line.includes('for project')
  return {
    failure: { tool, isDeploy: false, host, repository, ...readOutcome(line) },
    subject: subject ?? (isNamed ? readCoordinates(line) : undefined),
  }
}

/** Maven only warns if it cannot read a version list, and then fails as if that were empty. */
function isUnreadVersionList({ failure, subject }: Mention): boolean {
  const isVersionList = subject?.path?.endsWith(METADATA_FILE) ?? true
  return isVersionList && failure.repository !== undefined && isDecisive(failure)
}

/** Reports whether a failure says more than that one repository lacks the file. */
function isDecisive({ status, fault }: BuildFailure): boolean {
  return status === undefined ? fault !== undefined : status !== 404
}

/** Chooses among the mentions of one artifact, which may concern several repositories. */
function mostTelling(mentions: readonly Mention[]): Mention {
  const rankOf = ({ failure, subject }: Mention) => {
    const { repository = '', host } = failure
    const suitsVersion = isSnapshot(subject?.version ?? '') === repository.includes('snapshot')
    const merits = [repository, isDecisive(failure), host, repository === 'public', suitsVersion]
    return merits.map((merit) => (merit ? 1 : 0)).join('')
  }
  return mentions.reduce((best, mention) => (rankOf(mention) > rankOf(best) ? mention : best))
}
