/** A line of output, or what the runner says of its instance. */
export type LogLine = {
  readonly timeMs: number
  readonly stream: LogStream
  readonly text: string
}

export type LogStream = 'stdout' | 'stderr' | 'aether'

/** What stands before the text in the file: `2026-01-31T12:00:00.000Z stdout `. */
export function formatLogHead(timeMs: number, stream: LogStream): string {
  return `${new Date(timeMs).toISOString()} ${stream} `
}

/** Undefined for what no runner has written, such as a line that was cut by a power failure. */
export function parseLogLine(line: string): LogLine | undefined {
  const [, time = '', stream, text = ''] = LINE.exec(line) ?? []
  if (stream === undefined) return undefined
  return { timeMs: Date.parse(time), stream: stream as LogStream, text }
}

const LINE = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z) (stdout|stderr|aether) (.*)$/s
