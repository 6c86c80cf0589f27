import { type DestinationStream, destination, type Logger, pino } from 'pino'
import type { RequestLog } from './http/request-log.ts'

/**
 * Lines are written when this many characters have gathered, or once a second: a request does not
 * wait for its log line. Each write wakes a thread, which costs as much as a dozen lines.
 */
const BATCH_LENGTH = 64 * 1_024
const FLUSH_INTERVAL_MS = 1_000

/**
 * Lines that wait for a disk or a reader; further ones are dropped. Enough for minutes of requests.
 */
const WAITING_BYTES_MAX = 1_024 * 1_024

/** When a log is closed, a reader that accepts nothing for this long has stopped for good. */
const STALLED_MS = 1_000

/** Kept for `aether doctor --bundle`: a start and some trouble after it, in under a megabyte. */
const RECENT_LINES_MAX = 500
const RECENT_LINE_LENGTH_MAX = 2_000

/** Turns a JSON line into the text that a person sees, or into nothing. */
export type LineFormat = (line: string) => string

export type NodeLog = {
  readonly logger: Logger
  readonly requests: RequestLog
  /** The latest lines, oldest first, without those of requests, which would push all others out. */
  readonly recentLines: readonly string[]
  /** Resolves when every line is written, or the reader is gone or stuck. */
  close(): Promise<void>
}

/**
 * JSON lines on standard error; standard output is for people. If they cannot be written, to a full
 * disk or a closed terminal, the node goes on without them. With `format`, a person is reading, so
 * each line is written immediately.
 */
export function openLog(level: string, format?: LineFormat): NodeLog {
  let isClosing = false
  let movedMs = 0
  const stream = destination({
    dest: 2,
    sync: false,
    // With 0 the stream would ignore `flush`.
    minLength: 1,
    maxLength: WAITING_BYTES_MAX,
    // Asked whenever a full pipe has refused a write.
    retryEAGAIN: () => !isClosing || performance.now() - movedMs < STALLED_MS,
  })
  // Unwritten lines stay in the stream, which tries again with the next flush.
  stream.on('error', () => {})
  // Pino calls it when the process exits, and it would try for ever. `close` has written everything
  // possible by then.
  stream.flushSync = () => {}
  let writtenBytes = 0
  stream.on('write', (sizeBytes) => {
    writtenBytes += sizeBytes
    movedMs = performance.now()
  })
  // The stream could gather lines too, but measures all that it holds again for each one.
  let batch = ''
  const writeBatch = () => {
    if (batch !== '') stream.write(batch)
    batch = ''
  }
  const append = (line: string) => {
    batch += format === undefined ? line : format(line)
    if (format !== undefined || batch.length >= BATCH_LENGTH) writeBatch()
  }
  const flush = setInterval(() => {
    writeBatch()
    stream.flush()
  }, FLUSH_INTERVAL_MS)
  flush.unref()
  const recentLines: string[] = []
  const write = (line: string) => {
    append(line)
    recentLines.push(line.slice(0, RECENT_LINE_LENGTH_MAX).trimEnd())
    if (recentLines.length > RECENT_LINES_MAX) recentLines.shift()
  }
  // Without `flushSync`, which pino would use and which tries for ever when the reader is gone.
  const logger = newLogger(level, { write })
  return {
    recentLines,
    logger,
    requests: newRequestLog(logger, append),
    async close() {
      clearInterval(flush)
      isClosing = true
      movedMs = performance.now()
      // One flush may leave lines that came during the write it waits for.
      for (let before = -1; writtenBytes > before; ) {
        before = writtenBytes
        writeBatch()
        await new Promise<void>((resolve) => stream.flush(() => resolve()))
      }
    },
  }
}

function newLogger(level: string, stream: DestinationStream): Logger {
  return pino(
    {
      level,
      base: null,
      timestamp: isoTimeMember(),
      formatters: { level: (label) => ({ level: label }) },
    },
    stream,
  )
}

/** Writes lines like those of `logger`, if that has their level. */
function newRequestLog(logger: Logger, append: (line: string) => void): RequestLog {
  const isEnabled = { debug: logger.isLevelEnabled('debug'), info: logger.isLevelEnabled('info') }
  const timeMember = isoTimeMember()
  return (level, members) => {
    if (isEnabled[level]) append(`{"level":"${level}"${timeMember()},${members},"msg":"request"}\n`)
  }
}

/**
 * The time in pino's format, a member with its comma. Cached, since under load many lines share a
 * millisecond.
 */
function isoTimeMember(): () => string {
  let writtenMs = 0
  let member = ''
  return () => {
    const nowMs = Date.now()
    if (nowMs !== writtenMs) {
      writtenMs = nowMs
      member = `,"time":"${new Date(nowMs).toISOString()}"`
    }
    return member
  }
}
