/** Splits a pasted stack trace, or a log that contains some, into its exceptions. */
import { parseStackFrames, type StackFrame } from '../../../base/stack-frames.ts'
import { unpackLog } from './unpack-log.ts'

/** A frame, or a line among the frames that leads nowhere, such as `... 12 more`. */
export type TraceLine = StackFrame | string

export type Thrown = {
  /** `Caused by`, `Suppressed` or Logback's `Wrapped by`. */
  readonly relation: string | undefined
  /** The exception's class and message, with any log lines before them. */
  readonly message: string[]
  readonly lines: TraceLine[]
  /** The column of `relation`. The causes of a suppressed exception are indented as it is. */
  readonly column: number
}

const RELATION = /(Caused by|Suppressed|Wrapped by): /
const EXCEPTION = /\w(?:Exception|Error): /

/** Omitted frames, as in `... 12 more`, `... 3 frames excluded` and `... suppressed 9 lines`. */
const OMISSION = /(?<!\S)\.\.\. (?:suppressed )?\d+(?: [a-z]+){1,3}/

/** One omitted frame, or a frame in an unknown format. A log's prefix may precede them. */
const OTHER_LINE = /(?<=^|\t| {2})(?:\.\.\.(?=\s*$)|at \S.{0,999}\))/

/** The places where a logger or a text field has replaced a line break. The indentation stays. */
const JOINT =
  /(?<![\s|])(?: ?\||\s)(?=\s*(?:at [^\s(]+ ?\(|Caused by: |Suppressed: |Wrapped by: |\.\.\.(?!\S)))/

export function parseTrace(text: string): Thrown[] {
  const all: Thrown[] = []
  for (const line of splitLines(text)) {
    if (line.trim() === '') continue
    const related = RELATION.exec(line)
    const lines = parseLine(line)
    const current = all.at(-1)
    if (related) {
      const message = [line.slice(related.index + related[0].length).trim()]
      all.push({ relation: related[1], message, lines, column: related.index })
    } else if (current && lines.length > 0) {
      for (const each of lines) current.lines.push(each)
    } else if (current?.lines.length === 0) {
      current.message.push(line.trimEnd())
    } else {
      const message = lines.length > 0 ? [] : [line.trim()]
      all.push({ relation: undefined, message, lines, column: 0 })
    }
  }
  return all
}

function splitLines(text: string): string[] {
  return unpackLog(text).flatMap((line, at, all) =>
    all.length === 1 || isJoined(line, all[at + 1] ?? '') ? line.split(JOINT) : line,
  )
}

/** Reports whether a line has a whole trace. A message that quotes a frame has its own below it. */
function isJoined(line: string, next: string): boolean {
  const { length } = parseStackFrames(line)
  return length > 1 || (length === 1 && isMessage(line) && parseLine(next).length !== 1)
}

function isMessage(line: string): boolean {
  return RELATION.test(line) || EXCEPTION.test(line)
}

function parseLine(line: string): TraceLine[] {
  if (isMessage(line)) return []
  const frames = parseStackFrames(line)
  if (frames.length > 0) return frames
  return (OMISSION.exec(line) ?? OTHER_LINE.exec(line))?.slice(0, 1) ?? []
}

/** Returns the innermost cause of the first exception that has a cause. */
export function rootCauseOf(all: readonly Thrown[]): Thrown | undefined {
  let root: Thrown | undefined
  let suppressedColumn = Number.POSITIVE_INFINITY
  for (const thrown of all) {
    const { relation, column, lines } = thrown
    if (relation === undefined && lines.length > 0 && root) break
    // Without indentation, the cause of a suppressed exception cannot be told from others.
    if (relation === 'Suppressed' && column > 0) {
      suppressedColumn = Math.min(suppressedColumn, column)
    }
    if (relation === 'Caused by' && column < suppressedColumn) root = thrown
  }
  return root
}

/** Returns the class that a class loader did not find. */
export function missingClassOf({ message }: Thrown): string | undefined {
  const pattern = /(?:ClassNotFoundException|NoClassDefFoundError): (\w+(?:[./][\p{L}\d_$]+)+)/u
  return pattern.exec(message.join('\n'))?.[1]?.replaceAll('/', '.')
}
