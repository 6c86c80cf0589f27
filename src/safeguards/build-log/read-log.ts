/**
 * Finds the requests that made a build fail, in the output of Maven, Gradle or sbt. The patterns
 * allow for any prefix of a line, since CI servers add timestamps and names.
 */
import { formatGa, isSnapshot, METADATA_FILE } from '../../maven/model/index.ts'
import {
  type BuildFailure,
  type BuildTool,
  type FailedRequest,
  parseRequestUrl,
} from '../failed-request.ts'
import {
  findErrors,
  findTool,
  isTaskFailure,
  isUnknownPrefix,
  summarize,
  withoutControlCodes,
} from './errors.ts'
import { type Mention, readCoordinates, readMentions, readOutcome, URLS } from './statements.ts'

export type BuildLog = {
  /** The failed requests for artifacts, in the log's order. */
  readonly requests: readonly FailedRequest[]
  /** The first deploy, or request to a repository, that failed without naming an artifact. */
  readonly other?: BuildFailure | undefined
  /** The build's own words for its first error. */
  readonly error?: string | undefined
  /** The whole text of the first error. */
  readonly details: string
  /** Maven's warning about a POM, if classes are missing that its dependencies may have. */
  readonly pomWarning?: string | undefined
  readonly isTaskFailure: boolean
  readonly hasSucceeded: boolean
}

/** Maximum number of requests explained. Further ones usually have the same causes. */
const REQUESTS_MAX = 5

const POM_WARNING = /The POM for \S+ is (?:missing|invalid)/
const MISSING_CLASS = /package \S+ does not exist|class file for|NoClassDef/

/** Reads a whole log or a part of it, a URL, or coordinates. */
export function readBuildLog(pasted: string): BuildLog {
  const log = withoutControlCodes(pasted)
  const tool = findTool(log)
  const errors = findErrors(log)
  const mentions = (errors ?? [log]).flatMap((error) => readMentions(error, tool))
  if (mentions.length === 0 && errors === undefined) mentions.push(readFragment(log, tool))
  const warnings = tool === 'Maven' ? readMentions(log, tool).filter(isUnreadVersionList) : []
  const projects = (log.match(/dependencies for project \S+/g) ?? []).map(readCoordinates)
  const neededBy = /(?:descriptor for |parse POM \S+\/)(\S*\w)/.exec(log)?.[1]
  const byArtifact = Map.groupBy(mentions, nameOf)
  const requests = [...byArtifact].flatMap(([name, own]) => {
    const { failure, subject } = mostTelling(own)
    const warning = isDecisive(failure) ? undefined : warnings.find((it) => nameOf(it) === name)
    if (subject === undefined) return []
    const isSibling = projects.some(
      (it) => it?.groupId === subject.groupId && it.version === subject.version,
    )
    return {
      ...(warning?.failure ?? failure),
      isDeploy: failure.isDeploy,
      isSibling,
      neededBy,
      ...subject,
    }
  })
  const error = errors && summarize(errors, tool)
  const others = isUnknownPrefix(error) ? warnings : byArtifact.get(undefined)
  return {
    requests: requests.slice(0, REQUESTS_MAX),
    other: others
      ?.map(({ failure }) => failure)
      .find((it) => isDecisive(it) && (it.repository || it.isDeploy)),
    error,
    details: `${error} ${errors?.[0]}`,
    pomWarning: MISSING_CLASS.test(log) ? POM_WARNING.exec(log)?.[0] : undefined,
    isTaskFailure: isTaskFailure(errors ?? []),
    hasSucceeded: errors?.length === 0,
  }
}

/** Reads a text without a known failure: a URL, coordinates, a warning, or another tool's error. */
function readFragment(text: string, tool: BuildTool | undefined): Mention {
  // In a longer text, the first URL is probably a download that worked.
  const line = text.includes('\n') ? '' : text
  const { subject, ...place } = parseRequestUrl(line.match(URLS)?.[0] ?? '')
  const isNamed = /^\S+$|Could not resolve|The POM for/.test(line) && !line.includes('for project')
  return {
    failure: { tool, isDeploy: false, ...place, ...readOutcome(line) },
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

function nameOf({ subject }: Mention): string | undefined {
  return subject && `${formatGa(subject)}:${subject.version ?? ''}`
}
