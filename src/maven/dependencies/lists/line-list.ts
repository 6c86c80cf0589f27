import { err, ok, type Result } from '../../../base/result.ts'
import { parseCoordinates } from '../../model/coordinates.ts'
import { mayBeCommentedOut, withoutCells, withoutWrappedComments } from './reviewed-lines.ts'
import { runtimeLines } from './runtime-lines.ts'
import { kindOf, roleOf, withoutRole } from './site-list.ts'
import { type Listing, type ListRefusal, ofType, type Project, type Wanted } from './wanted.ts'

/**
 * A line without its log prefix. `isWarning` is true if it has a Maven log level other than INFO.
 */
type Line = { readonly text: string; readonly isWarning: boolean; readonly isLogged: boolean }

/**
 * A log prefix: an optional timestamp from a CI server or Maven, an optional thread name, and
 * Maven's log level.
 */
const PREFIX =
  /^(?:\[?\d[\d:.,TZ+ -]*\]?\s+(?=\[))?(?:\[[\w-]+\] (?=\[[A-Z]+\]))?\[(INFO|WARN(?:ING)?|ERROR|DEBUG)\]/

/**
 * A branch of a Maven or Gradle dependency tree, in ASCII or box-drawing characters (│, ├, └, ─).
 */
const BRANCH = /^[|\u2502\s]*[+\\\u251c\u2514][-\u2500]+ /

/** The heading of a list that Maven has written to a file. */
const HEADING = /^The following (?:files|plugins) have been resolved/

const COORDINATES = /^[a-z][\w.-]*:[\w.-]+(?::[^\s:]*)+$/i

/**
 * The suffixes after coordinates: Maven's scope, and the path that
 * `-DoutputAbsoluteArtifactFilename` adds.
 */
const SCOPE = /:(compile|provided|runtime|test|system|import)(?:-only|-runtime)?$/
const PATH = /:(?:\/|[A-Za-z]:\\)(?:.*?\.(?:[jwea]ar|pom|zip)(?=$|[\s,;])|(?:.*[/\\])?[^\s,;]*)/

/** The coordinates at the start of a line, with Gradle's requested and selected version. */
const ENTRY =
  /^[^\s,;"(=[{]*(?:(?<=:)(?:\{[^}]*\}|[[(][^\])]*[\])[]))?(?: -> (?=\S*[\d:])[^\s,;"(=]+)?/

/** A `group:artifact`, whose version a parent or BOM manages. */
const MANAGED = /^([\w.-]+):(?![\d.]+$)([\w.-]+)$/

/** What Maven and Gradle print after coordinates. Anything else may be a reviewer's objection. */
const ANNOTATIONS = [
  /\s--\s+module(?:\s+[\w.$]+)?(?:\s+[[(]auto[\])])?/,
  /\s\((?:optional|\*|forced|selected by rule|conflict resolution|by constraint|by ancestor)\)/g,
  /\s\((?:(?:version|scope|optionality) (?:managed from|updated from|not updated to|selected from \w+) (?:[^\s;]|(?<=,) )+(?:; )?)+\)/g,
]

/** The configurations after an entry of a lock file, and the lines that identify such a file. */
const LOCKED_IN = /^\s*=\s*[\w-]+(?:,\s*(?![A-Z]+\b)[\w-]+)*/
const LOCK_FILE = /^# This is a Gradle generated|^\s*empty\s*=|^[^=#]*=.*(?:classpath|processor)/i

/** Limit on lines, ten times the dependency trees of a build with hundreds of modules. */
const LINES_MAX = 2_000_000

/** Length limit of coordinates, and of the text that an error repeats. */
const ENTRY_LENGTH_MAX = 500

export type LineOptions = {
  /** Skips entries that the list marks as compile-only or test-only. */
  readonly isRuntimeOnly?: boolean
  /** Refuses a reviewer's remarks, and accepts `group:artifact` with an empty version. */
  readonly isForTransfer?: boolean
}

/**
 * Parses the artifacts in text without colour codes. Lines without coordinates are ignored in Maven
 * or Gradle output, but are an error in a hand-written list.
 */
export function parseLines(
  list: string,
  { isRuntimeOnly = false, isForTransfer = false }: LineOptions,
): Result<Listing, ListRefusal> {
  const rawLines = list.split(/\r\n|\n|\r/, LINES_MAX + 1)
  if (rawLines.length > LINES_MAX) {
    return err({ kind: 'no-coordinates', detail: `it has more than ${LINES_MAX} lines` })
  }
  const isLockFile = rawLines.some((line) => LOCK_FILE.test(line))
  const entryLines = isForTransfer ? rawLines.map(withoutRole) : rawLines
  let lines = entryLines.map(parseLine)
  const isToolOutput = lines.some(
    ({ text, isLogged }) => isLogged || HEADING.test(text) || BRANCH.test(text),
  )
  if (!isToolOutput) lines = withoutWrappedComments(entryLines).map(parseLine)
  const texts = lines.map(({ text }) => text)
  const isKept = isRuntimeOnly
    ? runtimeLines(texts, (text) => BRANCH.test(text))
    : texts.map(() => true)
  if (isKept === undefined) {
    return err({ kind: 'no-coordinates', detail: 'it has no runtimeClasspath configuration' })
  }
  const wanted: Wanted[] = []
  const projects: Project[] = []
  const context = { under: [] as Wanted[], uses: [] as Wanted[] }
  for (const [index, line] of lines.entries()) {
    const refuse = (reason: string) =>
      err({ kind: 'no-coordinates', detail: `line ${index + 1}: ${reason}` } as const)
    if (/^BUILD FAIL(?:URE|ED)\b/.test(line.text)) {
      return refuse('the build that wrote this list failed, so the list may be incomplete')
    }
    const next = lines[index + 1]?.text ?? ''
    projects.push(...parseModuleHeader(line.text, next))
    if (!isKept[index]) continue
    const entry = parseEntry(line, isLockFile)
    if (entry === undefined) continue
    if (isToolOutput && isChatter(line, entry, isForTransfer)) continue
    const role = roleOf(rawLines[index] ?? '')
    const previous = rawLines[index - 1]
    const isDoubtful = role
      ? previous?.trim() === '#'
      : mayBeCommentedOut(entry.coordinates, previous)
    if (isForTransfer && isDoubtful) {
      return refuse('mail may have separated it from the # above. Delete this line, or that one.')
    }
    const parsed = toWanted(entry, isForTransfer)
    if (!parsed.ok) return refuse(parsed.error)
    const target = role ? context[role] : wanted
    target.push(parsed.value)
    const isRoot = !BRANCH.test(line.text) && BRANCH.test(next)
    if (isRoot) projects.push(parsed.value)
  }
  return ok({ wanted, projects, marks: { kind: kindOf(rawLines), ...context } })
}

function parseLine(raw: string): Line {
  // GitHub Actions prefixes every line with a timestamp.
  const line = withoutCells(raw.replace(/^\d{4}-\d\d-\d\dT[\d:.]+Z /, ''))
  const [prefix = '', level] = PREFIX.exec(line) ?? []
  const isLogged = level !== undefined
  return {
    text: line.slice(prefix.length).trim(),
    isLogged,
    isWarning: isLogged && level !== 'INFO',
  }
}

/** Parses a Maven module header, `---< group:name >---`, whose version is on the next line. */
function parseModuleHeader(line: string, next: string): readonly Project[] {
  const groupId = /^-+< ([^:\s]+):\S+ >-+$/.exec(line)?.[1]
  if (groupId === undefined) return []
  const version = next.split(/\s+/).findLast((word) => !/^\[\d+\/\d+\]$/.test(word))
  return version === undefined ? [] : [{ groupId, version }]
}

type Entry = {
  readonly coordinates: string
  /** True if the build reads only the POM, and then uses another version or artifact. */
  readonly isPomOnly?: boolean
  readonly isOptional?: boolean
  readonly hasScope?: boolean
  /** Text after the coordinates that no build tool has written. */
  readonly remark?: string
}

/** Reports whether a line of a tool's output is a message, which may begin with coordinates. */
function isChatter(
  { text, isLogged }: Line,
  { coordinates, remark, hasScope }: Entry,
  isForTransfer: boolean,
): boolean {
  const mayBeTyped = isForTransfer && !isLogged
  if (!COORDINATES.test(coordinates))
    return !(mayBeTyped && /^\w+\./.test(text) && MANAGED.test(text))
  return Boolean(remark) && !mayBeTyped && !hasScope && !BRANCH.test(text)
}

/** Extracts the coordinates from a line, without the decoration that build tools add. */
function parseEntry({ text, isWarning }: Line, isLockFile: boolean): Entry | undefined {
  if (isWarning) {
    const moved = /^The artifact (\S+) has been relocated/.exec(text)?.[1]
    return moved === undefined ? undefined : { coordinates: moved, isPomOnly: true }
  }
  // Gradle marks constraints with (c), and unresolved dependencies with (n).
  if (text === '' || /^empty\s*=| \([cn]\)$| -> (?:root )?project /.test(text)) return undefined
  const branch = text.replace(BRANCH, '')
  const omitted = /^\((\S+) - .*\bomitted for /.exec(branch)?.[1]
  const withoutPath = (omitted ?? branch).replace(PATH, '')
  const [undecorated = ''] = ENTRY.exec(withoutPath) ?? []
  let remark = withoutPath.slice(undecorated.length)
  for (const annotation of ANNOTATIONS) remark = remark.replace(annotation, '')
  if (isLockFile) remark = remark.replace(LOCKED_IN, '')
  if (branch !== text) remark = remark.replace(/ FAILED$/, '')
  const coordinates = selectedCoordinates(undecorated)
  return {
    coordinates: coordinates.replace(SCOPE, ''),
    hasScope: SCOPE.test(coordinates),
    remark: withoutCells(remark),
    isPomOnly: omitted !== undefined,
    // A system dependency comes from a local path, not from a repository.
    isOptional: SCOPE.exec(coordinates)?.[1] === 'system',
  }
}

/**
 * Returns the coordinates that Gradle selected. It prints `group:name:requested -> version`, or `->
 * group:name:version` if it substituted another module.
 */
function selectedCoordinates(undecorated: string): string {
  const [requested = '', selected] = undecorated.split(' -> ')
  if (selected === undefined) return requested.replace(/\{strictly (\S+)\}$/, '$1')
  return selected.includes(':') ? selected : [...requested.split(':', 2), selected].join(':')
}

function toWanted(entry: Entry, isForTransfer: boolean): Result<Wanted, string> {
  const { coordinates, isPomOnly, isOptional, remark } = entry
  if (coordinates.length > ENTRY_LENGTH_MAX) return err('it is too long for coordinates')
  if (coordinates === '') return err('it does not begin with coordinates')
  if (isForTransfer && remark && coordinates.includes(':')) {
    return err(
      `"${remark.slice(0, ENTRY_LENGTH_MAX)}" follows ${coordinates}. Delete the line to reject it, or put # before the remark to keep it.`,
    )
  }
  const [, group, name] = MANAGED.exec(coordinates) ?? []
  if (isForTransfer && group && name) return ok({ groupId: group, artifactId: name, version: '' })
  const parsed = parseCoordinates(coordinates)
  if (!parsed.ok) return err(parsed.error.detail)
  const { extension, ...rest } = parsed.value
  const { groupId, artifactId, version } = rest
  if (isPomOnly) return ok({ groupId, artifactId, version, extension: 'pom', isOptional: true })
  const wanted: Wanted = { ...rest, ...(isOptional && { isOptional }) }
  const isBare = coordinates.split(':').length === 3 && !coordinates.includes('@')
  return ok(isBare ? wanted : ofType(wanted, extension))
}
