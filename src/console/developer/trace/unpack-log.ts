/** Restores the line breaks of traces that a log has escaped. */
import { parseJsonObject } from '../../../base/json.ts'

const LINE_BREAK = /\r\n?|[\n\u2028]/

/** A record of Docker's log file. It ends with its own line break, unless the next continues it. */
const DOCKER_RECORD = /^\{"log":.*\n?/gm

const ESCAPED_FRAME = /\\(?:[nt]|u0009|u2028)\s*at [^\s(]{1,999} ?\(/
const ESCAPE = /\\(?:u([\da-fA-F]{4})|([nrt"/\\]))/g
const CONTROL_CHARACTERS: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' }

/** Rsyslog writes control characters in octal. */
const SYSLOG_FRAME = /#01[12]\s*(?:at |\.\.\.|Suppressed: |Caused by: )/
const SYSLOG_ESCAPE = /#(01[125])/g

/** A logger, a container runtime and a log shipper may each escape a trace once. */
const LAYERS_MAX = 3

export function unpackLog(text: string): string[] {
  const log = text.trim().replaceAll('\r\n', '\n').replace(DOCKER_RECORD, unpackDockerRecord)
  let lines = log.split(LINE_BREAK)
  for (let layer = 0; layer < LAYERS_MAX; layer++) {
    lines = lines.flatMap((line) => unpackLine(line)?.split(LINE_BREAK) ?? line)
  }
  return lines
}

function unpackDockerRecord(record: string): string {
  const text = parseJsonObject(record)?.['log']
  return typeof text === 'string' ? text : record
}

/** Removes one layer of escapes. A line without an escaped frame keeps its backslashes. */
function unpackLine(line: string): string | undefined {
  if (SYSLOG_FRAME.test(line)) {
    return line.replace(SYSLOG_ESCAPE, (_, octal) => String.fromCharCode(Number.parseInt(octal, 8)))
  }
  if (!ESCAPED_FRAME.test(line)) return undefined
  return (
    tracesInJson(line) ||
    line.replace(ESCAPE, (_, hex, character) =>
      hex
        ? String.fromCharCode(Number.parseInt(hex, 16))
        : (CONTROL_CHARACTERS[character] ?? character),
    )
  )
}

/** Returns the fields of a JSON record that have frames. A prefix may precede the record. */
function tracesInJson(line: string): string {
  const values: unknown[] = [parseJsonObject(line.slice(line.indexOf('{"')))]
  for (const value of values) {
    if (typeof value !== 'object' || value === null) continue
    for (const nested of Object.values(value)) values.push(nested)
  }
  return values
    .filter((value) => typeof value === 'string' && ESCAPED_FRAME.test(JSON.stringify(value)))
    .join('\n')
}
