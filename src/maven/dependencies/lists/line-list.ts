import { err, ok, type Result } from '../../../base/result.ts'
import { parseCoordinates } from '../../model/coordinates.ts'
import { runtimeLines } from './runtime-lines.ts'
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
const PATH = /:(?:\/|[A-Za-z]:\\).*$/

/**
 * The start of the text after the coordinates: Maven's `-- module`, a remark in parentheses, a
 * comment, Gradle's `FAILED`, or the configurations in a lock file.
 */
const ANNOTATION = /\s+(?:--\s|[(#]|FAILED$)|=/

/**
 * Parses the artifacts in text without colour codes. Lines without coordinates are ignored in Maven
 * or Gradle output, but are an error in a hand-written list.
 */
export function parseLines(list: string, isRuntimeOnly: boolean): Result<Listing, ListRefusal> {
  const lines = list.split(/\r\n|\n|\r/).map(parseLine)
  const isToolOutput = lines.some(
    ({ text, isLogged }) => isLogged || HEADING.test(text) || BRANCH.test(text),
  )
  const texts = lines.map(({ text }) => text)
  const isKept = isRuntimeOnly
    ? runtimeLines(texts, (text) => BRANCH.test(text))
    : texts.map(() => true)
  if (isKept === undefined) {
    return err({ kind: 'no-coordinates', detail: 'it has no runtimeClasspath configuration' })
  }
  const wanted: Wanted[] = []
  const projects: Project[] = []
  for (const [index, line] of lines.entries()) {
    const refuse = (reason: string) =>
      err({ kind: 'no-coordinates', detail: `line ${index + 1}: ${reason}` } as const)
    if (/^BUILD FAIL(?:URE|ED)\b/.test(line.text)) {
      return refuse('the build that wrote this list failed, so the list may be incomplete')
    }
    const next = lines[index + 1]?.text ?? ''
    projects.push(...parseModuleHeader(line.text, next))
    if (!isKept[index]) continue
    const entry = parseEntry(line)
    if (entry === undefined) continue
    if (isToolOutput && !COORDINATES.test(entry.coordinates)) continue
    const parsed = toWanted(entry)
    if (!parsed.ok) return refuse(parsed.error)
    wanted.push(parsed.value)
    const isRoot = !BRANCH.test(line.text) && BRANCH.test(next)
    if (isRoot) projects.push(parsed.value)
  }
  return ok({ wanted, projects })
}

function parseLine(raw: string): Line {
  // GitHub Actions prefixes every line with a timestamp.
  const line = raw.replace(/^\d{4}-\d\d-\d\dT[\d:.]+Z /, '').trim()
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
}

/** Extracts the coordinates from a line, without the decoration that build tools add. */
function parseEntry({ text, isWarning }: Line): Entry | undefined {
  if (isWarning) {
    const moved = /^The artifact (\S+) has been relocated/.exec(text)?.[1]
    return moved === undefined ? undefined : { coordinates: moved, isPomOnly: true }
  }
  // Gradle marks constraints with (c), and unresolved dependencies with (n).
  if (text === '' || /^(?:#|empty=)| \([cn]\)$/.test(text)) return undefined
  const branch = text.replace(BRANCH, '')
  const omitted = /^\((\S+) - .*\bomitted for /.exec(branch)?.[1]
  const withoutPath = (omitted ?? branch).replace(PATH, '')
  const [undecorated = ''] = withoutPath.split(ANNOTATION)
  const coordinates = selectedCoordinates(undecorated)
  return {
    coordinates: coordinates.replace(SCOPE, ''),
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

function toWanted({ coordinates, isPomOnly, isOptional }: Entry): Result<Wanted, string> {
  const parsed = parseCoordinates(coordinates)
  if (!parsed.ok) return err(parsed.error.detail)
  const { extension, ...rest } = parsed.value
  const { groupId, artifactId, version } = rest
  if (isPomOnly) return ok({ groupId, artifactId, version, extension: 'pom', isOptional: true })
  const wanted: Wanted = { ...rest, ...(isOptional && { isOptional }) }
  const isBare = coordinates.split(':').length === 3 && !coordinates.includes('@')
  return ok(isBare ? wanted : ofType(wanted, extension))
}
