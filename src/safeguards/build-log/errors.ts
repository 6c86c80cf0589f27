/** Separates the errors that ended a build from its progress and warnings. */
import type { BuildTool } from '../failed-request.ts'

const TOOLS = [
  ['Gradle', /What went wrong|> (?:Task :|Could not )|Searched in the|Could not (?:GET|HEAD|PUT)/],
  ['Maven', /BUILD (?:FAILURE|SUCCESS\b)|\[Help 1\]|to execute goal|specified range/],
  ['Maven', /not (?:find|transfer) (?:artifact|metadata)|previous attempt/],
  ['sbt', /(?<!#)\[error\]|Error downloading/],
] as const

/** Matches terminal control codes, and colour codes whose escape character was lost in copying. */
const CONTROL = /(?!\s)\p{Cc}\[[\d;?]*[a-z]|[␛\uFFFD]?\[(?:[\d;]+m|m(?![a-z]))|\r/giu

/** Precedes a message's level. GitHub's pages write `Error:` and `Warning:` instead. */
const BEFORE_LEVEL = /(?=(?<!#)\[(?:info|warn|warning|debug|error|fatal)\]|^(?:Error|Warning): )/im
const ERROR_LEVEL = /^(?:\[(?:error|fatal)\]|Error: (?!Process completed))/i

/** Matches the lines that only announce an error. */
const HEADING = /^$|for project \S+$|FAILURE|COMPILATION ERROR|Some problems|stack trace is/

/** Matches one of Gradle's nested causes. "Required by" also has a `>`, but after one space. */
export const GRADLE_CAUSE = /(?<=^|\s\s|[\]\dZ|]\s(?=> [A-Z]))> (?!There )(\S.*)/gm

export function withoutControlCodes(log: string): string {
  return log.replace(CONTROL, '').trim()
}

export function findTool(log: string): BuildTool | undefined {
  return TOOLS.find(([, pattern]) => pattern.test(log))?.[0]
}

/** Returns the text of each error, or undefined if the log does not mark its errors. */
export function findErrors(log: string): readonly string[] | undefined {
  const [, ...reports] = log.split('What went wrong:')
  if (reports.length > 0) return reports.map((report) => report.split('* Try:')[0] ?? '')
  // Maven states its errors after this line. Earlier ones may be the details of a warning.
  const ending = log.slice(Math.max(0, log.indexOf('BUILD FAILURE')))
  const messages = ending.split(BEFORE_LEVEL).filter((message) => ERROR_LEVEL.test(message))
  // A build of several modules may fail in several goals.
  if (messages.length > 0) return messages.join('').split(/(?=\[ERROR\] Failed to execute goal)/)
  return /BUILD SUCCESS|\[success\]/.test(log) ? [] : undefined
}

/** Returns Gradle's innermost cause, or else the first line that says what went wrong. */
export function summarize(errors: readonly string[], tool: BuildTool | undefined) {
  const causes = tool === 'Gradle' ? [...(errors[0] ?? '').matchAll(GRADLE_CAUSE)] : []
  const lines = errors.join('').split('\n')
  const messages = lines.map((line) => line.replace(/^.*\[(?:error|fatal)\]|^Error:/i, '').trim())
  return causes.at(-1)?.[1] ?? messages.find((message) => !HEADING.test(message))
}

export function isUnknownPrefix(error: string | undefined): boolean {
  return error?.includes('No plugin found for prefix') ?? false
}

/** Reports whether a goal or task failed, and nothing in its error concerns a repository. */
export function isTaskFailure(errors: readonly string[]): boolean {
  const text = errors.join('')
  const mayConcernRepository = /resolv|download|transfer|repositor|deploy|publish/i.test(text)
  return /execute goal \S+:|failed for task/.test(text) && !mayConcernRepository
}
