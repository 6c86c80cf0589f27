import { concat } from '../../../base/bytes.ts'

/** Splits a program's output into lines. Lines longer than `LINE_BYTES_MAX` are split further. */
export class LineSplitter {
  /** Whether any line has exceeded the limit. */
  hasSplitLine = false
  #pending: Uint8Array[] = []
  #pendingBytes = 0

  /**
   * Returns the lines that end in `chunk`, without line endings. They may share `chunk`'s memory.
   */
  push(chunk: Uint8Array): readonly Uint8Array[] {
    const lines: Uint8Array[] = []
    let start = 0
    while (start < chunk.length) {
      const newline = chunk.indexOf(NEWLINE, start)
      const limit = start + LINE_BYTES_MAX - this.#pendingBytes
      const hasLineEnd = newline !== -1 && newline <= limit
      const end = hasLineEnd ? newline : Math.min(chunk.length, limit)
      this.#pending.push(chunk.subarray(start, end))
      this.#pendingBytes += end - start
      if (!hasLineEnd && end === chunk.length) break
      if (!hasLineEnd) this.hasSplitLine = true
      lines.push(this.#takeLine())
      start = hasLineEnd ? end + 1 : end
    }
    return lines
  }

  /** Returns the buffered partial line, if any. */
  flush(): readonly Uint8Array[] {
    return this.#pendingBytes === 0 ? [] : [this.#takeLine()]
  }

  #takeLine(): Uint8Array {
    // Avoid a copy if the line came in one chunk.
    const onlyPart = this.#pending.length === 1 ? this.#pending[0] : undefined
    const line = onlyPart ?? concat(this.#pending)
    this.#pending = []
    this.#pendingBytes = 0
    return line.at(-1) === CARRIAGE_RETURN ? line.subarray(0, -1) : line
  }
}

/** Line length limit. Enough for a JSON log line that contains a stack trace. */
export const LINE_BYTES_MAX = 64 * 1_024

const NEWLINE = 10
const CARRIAGE_RETURN = 13
