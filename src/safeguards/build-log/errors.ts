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

/** Match what CI servers put before each line, where the tool's own line is known. */
const GRADLE_PREFIX = /^(.{0,160}?)\* What went wrong:/m
const LEVEL_PREFIX = /^(.{0,160}?)(?<!#)\[(?:ERROR|error)\]/m

/** Matches a level, and the words with which Maven wraps every error. */
const WRAPPING = /^(?:\[(?:error|fatal)\] ?|Error: )+| -> \[Help \d\]/gi

/** Matches the lines that say nothing about this error. */
const FILLER =
  /^\s*(?:$|at \S+ ?\(|@ *$|-> \[Help)|BUILD FAIL|COMPILATION ERROR|Some problems|stack trace is/
const EPILOGUE = /To see the full stack|Re-run Maven|The build could not read/

/** Matches the lines that only introduce an error. */
const INTRODUCTION = /for project \S+$|^dependency: |Compilation failure:? *$|Error executing Maven/

/** Limits on an excerpt. The rest of an error is usually more of the same. */
const EXCERPT_LINES_MAX = 14
const LINE_LENGTH_MAX = 700

/** Matches the warnings that are known to cause errors, and the first test that failed. */
const NOTE =
  /(?:Not using credentials of|The project declares repositories, eff|The requested profile .* not be activ|Unrecognised tag|(?:Failed|Unable) to decrypt|Error decrypting|(?<=(?:Failures|Errors): *\n.{0,9} +)\w+[.>]|(?<=^\S.* > .* FAILED\n +)\w).*/gm
const POM_WARNING = /The POM for \S+ is (?:missing|invalid).*/g
const MISSING_CLASS = /package \S+ does not exist|class file for|NoClassDef/
const NOTES_MAX = 3

/** Matches one of Gradle's nested causes. "Required by" also has a `>`, but after one space. */
export const GRADLE_CAUSE = /(?<=^|\s\s|[\]\dZ|]\s(?=> [A-Z]))> (?!There )(\S.*)/gm

/** Removes control codes, and the timestamps and names that CI servers put before each line. */
export function cleanLog(pasted: string): string {
  const log = pasted.replace(CONTROL, '')
  const [, prefix = ''] = GRADLE_PREFIX.exec(log) ?? LEVEL_PREFIX.exec(log) ?? []
  const pattern = prefix.replace(/[^\w\s]/g, '\\$&').replace(/\d+/g, '\\d+')
  return log.replace(new RegExp(`^${pattern}`, 'gm'), '').trim()
}

export function findTool(log: string): BuildTool | undefined {
  return TOOLS.find(([, pattern]) => pattern.test(log))?.[0]
}

/** Returns the text of each error, or undefined if the log does not mark its errors. */
export function findErrors(log: string): readonly string[] | undefined {
  const [, ...reports] = log.split('What went wrong:')
  if (reports.length > 0) return reports.map((report) => report.split('* Try:')[0] ?? '')
  // Maven states its errors after this line. Earlier ones may be the details of a warning.
  const start = log.lastIndexOf('BUILD FAILURE')
  // Some plugins log errors without failing the build.
  if (log.lastIndexOf('BUILD SUCCESS') > Math.max(start, log.lastIndexOf('[Help 1]'))) return []
  const ending = log.slice(Math.max(0, start))
  const messages = ending.split(BEFORE_LEVEL).filter((message) => ERROR_LEVEL.test(message))
  // A build of several modules may fail in several goals.
  if (messages.length > 0) return messages.join('').split(/(?=\[ERROR\] Failed to execute goal)/)
  return log.includes('[success]') ? [] : undefined
}

/** Returns the first lines of an error, without levels, stack traces and repetitions. */
export function excerptOf(error = ''): readonly string[] {
  const [text = ''] = error.split(EPILOGUE)
  const lines = text.split('\n').map((line) => line.replace(WRAPPING, '').slice(0, LINE_LENGTH_MAX))
  return [...new Set(lines.filter((line) => !FILLER.test(line)))].slice(0, EXCERPT_LINES_MAX)
}

/** Returns Gradle's innermost cause, or else the first line that says what went wrong. */
export function summarize(excerpt: readonly string[], tool: BuildTool | undefined) {
  const causes = tool === 'Gradle' ? [...excerpt.join('\n').matchAll(GRADLE_CAUSE)] : []
  const line = causes.at(-1)?.[1] ?? excerpt.find((it) => !INTRODUCTION.test(it)) ?? excerpt[0]
  return line?.replace(/^Failed to execute goal .*? on project \S+ (?=\S)/, '').trim()
}

export function findNotes(log: string): readonly string[] {
  // Without a library's POM, Maven goes on without that library's dependencies.
  const pomWarnings = MISSING_CLASS.test(log) ? log.match(POM_WARNING) : undefined
  const notes = new Set([...(log.match(NOTE) ?? []), ...(pomWarnings ?? [])])
  return [...notes].slice(0, NOTES_MAX).map((note) => note.slice(0, LINE_LENGTH_MAX))
}
