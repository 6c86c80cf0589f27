import { err, ok, type Result } from '../../../base/result.ts'
import { parseCoordinates } from '../../model/coordinates.ts'
import { runtimeLines } from './runtime-lines.ts'
import { type Listing, type ListRefusal, ofType, type Project, type Wanted } from './wanted.ts'

/** A line without what loggers put before it. `isWarning`: Maven's level is not INFO. */
type Line = { readonly text: string; readonly isWarning: boolean; readonly isLogged: boolean }

/** The time that a CI server or Maven puts first, the name of a thread, and Maven's level. */
const PREFIX =
  /^(?:\[?\d[\d:.,TZ+ -]*\]?\s+(?=\[))?(?:\[[\w-]+\] (?=\[[A-Z]+\]))?\[(INFO|WARN(?:ING)?|ERROR|DEBUG)\]/

/** The branches of Maven's and Gradle's trees, in ASCII and in box drawing (│, ├, └, ─). */
const BRANCH = /^[|\u2502\s]*[+\\\u251c\u2514][-\u2500]+ /

/** Begins a list that Maven has written into a file. */
const HEADING = /^The following (?:files|plugins) have been resolved/

const COORDINATES = /^[a-z][\w.-]*:[\w.-]+(?::[^\s:]*)+$/i

/** Maven's scope, and the file's path, which `-DoutputAbsoluteArtifactFilename` adds. */
const SCOPE = /:(compile|provided|runtime|test|system|import)(?:-only|-runtime)?$/
const PATH = /:(?:\/|[A-Za-z]:\\).*$/

/**
 * The artifacts in lines of text without colours. In what Maven or Gradle have printed, every other
 * line is passed over; in a list that somebody has written it is a mistake.
 */
export function parseLines(list: string, isRuntimeOnly: boolean): Result<Listing, ListRefusal> {
  const lines = list.split(/\r\n|\n|\r/).map(lineOf)
  const isOutput = lines.some(
    ({ text, isLogged }) => isLogged || HEADING.test(text) || BRANCH.test(text),
  )
  const texts = lines.map(({ text }) => text)
  const isKept = isRuntimeOnly ? runtimeLines(texts, (text) => BRANCH.test(text)) : []
  if (isKept === undefined) {
    return err({ kind: 'no-coordinates', detail: 'it has no runtimeClasspath configuration' })
  }
  const wanted: Wanted[] = []
  const projects: Project[] = []
  for (const [index, line] of lines.entries()) {
    const refuse = (why: string) =>
      err({ kind: 'no-coordinates', detail: `line ${index + 1}: ${why}` } as const)
    if (/^BUILD FAIL(?:URE|ED)\b/.test(line.text)) {
      return refuse('the build that wrote this list failed, so the list may be incomplete')
    }
    const next = lines[index + 1]?.text ?? ''
    projects.push(...moduleIn(line.text, next))
    const entry = isKept[index] === false ? undefined : entryIn(line)
    if (entry === undefined || (isOutput && !COORDINATES.test(entry.coordinates))) continue
    const parsed = wantedBy(entry)
    if (!parsed.ok) return refuse(parsed.error)
    wanted.push(parsed.value)
    const isRoot = !BRANCH.test(line.text) && BRANCH.test(next)
    if (isRoot) projects.push(parsed.value)
  }
  return ok({ wanted, projects })
}

function lineOf(raw: string): Line {
  // GitHub Actions puts its time before every line.
  const line = raw.replace(/^\d{4}-\d\d-\d\dT[\d:.]+Z /, '').trim()
  const [prefix = '', level] = PREFIX.exec(line) ?? []
  const isLogged = level !== undefined
  return {
    text: line.slice(prefix.length).trim(),
    isLogged,
    isWarning: isLogged && level !== 'INFO',
  }
}

/** Maven heads each module with `---< group:name >---`, and names its version in the next line. */
function moduleIn(line: string, next: string): readonly Project[] {
  const groupId = /^-+< ([^:\s]+):\S+ >-+$/.exec(line)?.[1]
  if (groupId === undefined) return []
  const version = next.split(/\s+/).findLast((word) => !/^\[\d+\/\d+\]$/.test(word))
  return version === undefined ? [] : [{ groupId, version }]
}

type Entry = {
  readonly coordinates: string
  /** The build reads its POM, and takes another version or another artifact. */
  readonly isPomOnly?: boolean
  readonly isOptional?: boolean
}

/** The coordinates in a line without what tools write around them. */
function entryIn({ text, isWarning }: Line): Entry | undefined {
  if (isWarning) {
    const moved = /^The artifact (\S+) has been relocated/.exec(text)?.[1]
    return moved === undefined ? undefined : { coordinates: moved, isPomOnly: true }
  }
  // Gradle marks constraints with (c), and what it has not resolved with (n).
  if (text === '' || /^(?:#|empty=)| \([cn]\)$/.test(text)) return undefined
  const branch = text.replace(BRANCH, '')
  const omitted = /^\((\S+) - .*\bomitted for /.exec(branch)?.[1]
  const [named = ''] = (omitted ?? branch).replace(PATH, '').split(/\s+(?:--\s|[(#]|FAILED$)|=/)
  const coordinates = selectedIn(named)
  return {
    coordinates: coordinates.replace(SCOPE, ''),
    isPomOnly: omitted !== undefined,
    // Such a file comes from a path on the machine.
    isOptional: SCOPE.exec(coordinates)?.[1] === 'system',
  }
}

/** Gradle writes `group:name:asked -> version`, or `-> group:name:version` for another module. */
function selectedIn(named: string): string {
  const [asked = '', selected] = named.split(' -> ')
  if (selected === undefined) return asked.replace(/\{strictly (\S+)\}$/, '$1')
  return selected.includes(':') ? selected : [...asked.split(':', 2), selected].join(':')
}

function wantedBy({ coordinates, isPomOnly, isOptional }: Entry): Result<Wanted, string> {
  const parsed = parseCoordinates(coordinates)
  if (!parsed.ok) return err(parsed.error.detail)
  const { extension, ...rest } = parsed.value
  const { groupId, artifactId, version } = rest
  if (isPomOnly) return ok({ groupId, artifactId, version, extension: 'pom', isOptional: true })
  const wanted: Wanted = { ...rest, ...(isOptional && { isOptional }) }
  const isBare = coordinates.split(':').length === 3 && !coordinates.includes('@')
  return ok(isBare ? wanted : ofType(wanted, extension))
}
