/** Splits a pasted stack trace, or a log that contains some, into its exceptions. */
import { parseStackFrames, type StackFrame } from '../../../base/stack-frames.ts'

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

/** Omitted frames, or a frame in an unknown format. A log's prefix may precede them. */
const OTHER_LINE = /\.\.\. \d+ (?:more|common frames omitted)|(?<=^|\t| {2})at \S.{0,999}\)/

/** The places where a text field has replaced a line break with a space. */
const JOINT = /\s(?=at [^\s(]+ ?\(|Caused by: |Suppressed: |Wrapped by: |\.\.\. \d)/

export function parseTrace(text: string): Thrown[] {
  const all: Thrown[] = []
  for (const line of splitLines(text)) {
    if (line.trim() === '') continue
    const related = RELATION.exec(line)
    const lines = related || EXCEPTION.test(line) ? [] : parseLine(line)
    const current = all.at(-1)
    if (related) {
      const message = [line.slice(related.index + related[0].length).trim()]
      all.push({ relation: related[1], message, lines, column: related.index })
    } else if (current && lines.length > 0) {
      current.lines.push(...lines)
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
  // A log in JSON has the whole trace in one string.
  const isEscaped = text.includes('\\n\\tat ')
  const plain = isEscaped ? text.replace(/(?:\\r)?\\n/g, '\n').replaceAll('\\t', '\t') : text
  const lines = plain.trim().split(/\r\n?|\n/)
  return lines.length > 1 ? lines : plain.split(JOINT)
}

function parseLine(line: string): TraceLine[] {
  const frames = parseStackFrames(line)
  return frames.length > 0 ? frames : (OTHER_LINE.exec(line)?.slice(0, 1) ?? [])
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
