/**
 * Rate limit of the access log. At about 300 bytes per line, this uses a third of an instance's log
 * rate limit and leaves room for warnings.
 */
const LINES_PER_SECOND = 1_000

/** Flush interval. A separate write for each line would take longer than the request. */
const FLUSH_MS = 200

/** Maximum output that is buffered while the runner is slow to read it. */
const BUFFERED_BYTES_MAX = 1_024 * 1_024

/**
 * Writes one line per request to the router's stdout. Lines over the rate limit are dropped, and
 * their count is logged.
 */
export class AccessLog {
  #text = ''
  #lineBudget = LINES_PER_SECOND
  #lastFlushMs = performance.now()
  #droppedLines = 0
  #timer: NodeJS.Timeout | undefined

  /** Appends the line that `format` returns, unless the rate limit is reached. Adds the newline. */
  write(format: () => string): void {
    this.#timer ??= setTimeout(() => this.#flush(), FLUSH_MS).unref()
    if (this.#lineBudget < 1) {
      this.#droppedLines++
      return
    }
    this.#lineBudget--
    this.#text += `${format()}\n`
  }

  close(): void {
    clearTimeout(this.#timer)
    this.#flush()
  }

  #flush(): void {
    this.#timer = undefined
    // While stdout is backed up, the line budget is not refilled, so `#text` stays bounded.
    if (process.stdout.writableLength > BUFFERED_BYTES_MAX) return
    const nowMs = performance.now()
    const refill = ((nowMs - this.#lastFlushMs) / 1_000) * LINES_PER_SECOND
    this.#lineBudget = Math.min(this.#lineBudget + refill, LINES_PER_SECOND)
    this.#lastFlushMs = nowMs
    const dropped = this.#droppedLines
    const summary = dropped === 0 ? '' : `{"level":"info","message":"${dropped} more requests"}\n`
    const output = this.#text + summary
    if (output !== '') process.stdout.write(output)
    this.#text = ''
    this.#droppedLines = 0
  }
}
