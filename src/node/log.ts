import { type DestinationStream, destination, type Logger, pino } from 'pino'
import { onBeat } from '../base/beat.driver.ts'
import type { RequestLog } from './http/request-log.ts'

/**
 * Batch size in characters. Lines are written when a batch is full or once a second, so requests
 * never wait for logging. Each write wakes a thread, which costs as much as a dozen lines.
 */
const BATCH_LENGTH = 64 * 1_024
const FLUSH_INTERVAL_MS = 1_000

/**
 * Buffer limit for a slow disk or reader, enough for several thousand lines. Further lines are
 * dropped.
 */
const BUFFER_BYTES_MAX = 1_024 * 1_024

/**
 * Timeout while closing the log. A reader that accepts nothing for this long is considered stuck.
 */
const STALLED_MS = 1_000

/**
 * Limits on the lines kept for `aether doctor --bundle`. They leave room for the startup lines and
 * some later errors, and keep the total within a million characters.
 */
const RECENT_LINES_MAX = 500
const RECENT_LINE_LENGTH_MAX = 2_000

/** Formats a JSON line as human-readable text. An empty result hides the line. */
export type LineFormat = (line: string) => string

export type NodeLog = {
  readonly logger: Logger
  readonly requests: RequestLog
  /**
   * The latest lines, oldest first. Request lines are excluded, since they would displace all
   * others.
   */
  readonly recentLines: readonly string[]
  /** Resolves when every line is written, or the reader is gone or stuck. */
  close(): Promise<void>
}

/**
 * Opens a log that writes JSON lines to standard error, leaving standard output for user messages.
 * Write failures, such as a full disk or a closed terminal, do not stop the node. With `format`,
 * the log is interactive, so each line is written immediately.
 */
export function openLog(level: string, format?: LineFormat): NodeLog {
  let isClosing = false
  let lastProgressMs = 0
  const stream = destination({
    dest: 2,
    sync: false,
    // With 0, the stream would ignore `flush`.
    minLength: 1,
    maxLength: BUFFER_BYTES_MAX,
    // The stream calls this function whenever a write fails because the pipe is full.
    retryEAGAIN: () => !isClosing || performance.now() - lastProgressMs < STALLED_MS,
  })
  // Ignore errors. Unwritten lines stay in the stream, which retries on the next flush.
  stream.on('error', () => {})
  // Pino calls `flushSync` on exit, where it could retry forever. By then, `close` has written
  // everything that it can.
  stream.flushSync = () => {}
  let writtenBytes = 0
  stream.on('write', (sizeBytes) => {
    writtenBytes += sizeBytes
    lastProgressMs = performance.now()
  })
  // Batch here rather than in the stream, which remeasures its whole buffer for each line.
  let batch = ''
  const writeBatch = () => {
    if (batch !== '') stream.write(batch)
    batch = ''
  }
  const append = (line: string) => {
    batch += format === undefined ? line : format(line)
    if (format !== undefined || batch.length >= BATCH_LENGTH) writeBatch()
  }
  const flushTimer = onBeat(FLUSH_INTERVAL_MS, () => {
    writeBatch()
    stream.flush()
  })
  const recentLines: string[] = []
  const write = (line: string) => {
    append(line)
    recentLines.push(line.slice(0, RECENT_LINE_LENGTH_MAX).trimEnd())
    if (recentLines.length > RECENT_LINES_MAX) recentLines.shift()
  }
  // Pass only `write`. Pino would use `flushSync`, which retries forever if the reader is gone.
  const logger = newLogger(level, { write })
  return {
    recentLines,
    logger,
    requests: newRequestLog(logger, append),
    async close() {
      flushTimer.cancel()
      isClosing = true
      lastProgressMs = performance.now()
      // Repeat until a flush makes no progress, since lines may arrive while a write is pending.
      let previousBytes: number
      do {
        previousBytes = writtenBytes
        writeBatch()
        await new Promise<void>((resolve) => stream.flush(() => resolve()))
      } while (writtenBytes > previousBytes)
    },
  }
}

function newLogger(level: string, stream: DestinationStream): Logger {
  return pino(
    {
      level,
      base: null,
      timestamp: createTimeFormatter(),
      formatters: { level: (label) => ({ level: label }) },
    },
    stream,
  )
}

/** Returns a request logger with the same format and level as `logger`. */
function newRequestLog(logger: Logger, append: (line: string) => void): RequestLog {
  const isEnabled = { debug: logger.isLevelEnabled('debug'), info: logger.isLevelEnabled('info') }
  const timeMember = createTimeFormatter()
  return (level, members) => {
    if (isEnabled[level]) append(`{"level":"${level}"${timeMember()},${members},"msg":"request"}\n`)
  }
}

/**
 * Returns a function that formats the time as pino expects: a JSON member with a leading comma. The
 * text is cached, since under load many lines share a millisecond.
 */
function createTimeFormatter(): () => string {
  let cachedMs = 0
  let member = ''
  return () => {
    const nowMs = Date.now()
    if (nowMs !== cachedMs) {
      cachedMs = nowMs
      member = `,"time":"${new Date(nowMs).toISOString()}"`
    }
    return member
  }
}
