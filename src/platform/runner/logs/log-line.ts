/** A line of an instance's output, or a message from the runner about the instance. */
export type LogLine = {
  readonly timeMs: number
  readonly stream: LogStream
  readonly text: string
}

export type LogStream = 'stdout' | 'stderr' | 'aether'

/** Formats the prefix of a line in a log file, such as `2026-01-31T12:00:00.000Z stdout `. */
export function formatLogHead(timeMs: number, stream: LogStream): string {
  return `${new Date(timeMs).toISOString()} ${stream} `
}

/** Parses a line of a log file. Returns undefined if it is malformed, as after a power failure. */
export function parseLogLine(line: string): LogLine | undefined {
  const [, time = '', stream, text = ''] = LINE.exec(line) ?? []
  if (stream === undefined) return undefined
  return { timeMs: Date.parse(time), stream: stream as LogStream, text }
}

const LINE = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z) (stdout|stderr|aether) (.*)$/s
