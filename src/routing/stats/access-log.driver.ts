/**
 * A line has some 300 bytes: a third of what the log of an instance takes in a second, so warnings
 * have room beside them.
 */
const LINES_PER_SECOND = 1_000

/** Writing each line by itself would take longer than the request. */
const FLUSH_MS = 200

/** What may wait for a runner that is slow. */
const WAITING_BYTES_MAX = 1_024 * 1_024

/**
 * The router's output, a line a request. When more come than it takes, it says how many are left
 * out.
 */
export class AccessLog {
  #text = ''
  #left = LINES_PER_SECOND
  #flushedMs = performance.now()
  #omitted = 0
  #timer: NodeJS.Timeout | undefined

  /** Writes the line that `make` gives, without a line end, if there is room for it. */
  write(make: () => string): void {
    this.#timer ??= setTimeout(() => this.#flush(), FLUSH_MS).unref()
    if (this.#left < 1) this.#omitted++
    else {
      this.#left--
      this.#text += `${make()}\n`
    }
  }

  close(): void {
    clearTimeout(this.#timer)
    this.#flush()
  }

  #flush(): void {
    this.#timer = undefined
    // What waits here takes no further lines either.
    if (process.stdout.writableLength > WAITING_BYTES_MAX) return
    const nowMs = performance.now()
    const earned = ((nowMs - this.#flushedMs) / 1_000) * LINES_PER_SECOND
    this.#left = Math.min(this.#left + earned, LINES_PER_SECOND)
    this.#flushedMs = nowMs
    const omitted = this.#omitted
    const more = omitted === 0 ? '' : `{"level":"info","message":"${omitted} more requests"}\n`
    if (this.#text + more !== '') process.stdout.write(this.#text + more)
    this.#text = ''
    this.#omitted = 0
  }
}
