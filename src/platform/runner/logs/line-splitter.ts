/** Splits a program's output into lines. Lines longer than `LINE_BYTES_MAX` are split further. */
export class LineSplitter {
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
      const stop = hasLineEnd ? newline : Math.min(chunk.length, limit)
      this.#pending.push(chunk.subarray(start, stop))
      this.#pendingBytes += stop - start
      if (!hasLineEnd && stop === chunk.length) break
      lines.push(this.#takeLine())
      start = hasLineEnd ? stop + 1 : stop
    }
    return lines
  }

  /** Returns the buffered partial line, if any. */
  flush(): readonly Uint8Array[] {
    return this.#pendingBytes === 0 ? [] : [this.#takeLine()]
  }

  #takeLine(): Uint8Array {
    const [first, ...others] = this.#pending
    const line = others.length === 0 && first !== undefined ? first : joined(this.#pending)
    this.#pending = []
    this.#pendingBytes = 0
    return line.at(-1) === RETURN ? line.subarray(0, -1) : line
  }
}

/** Line length limit. Enough for a JSON log line that contains a stack trace. */
export const LINE_BYTES_MAX = 64 * 1_024

const NEWLINE = 10
const RETURN = 13

function joined(parts: readonly Uint8Array[]): Uint8Array {
  const all = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0))
  let offset = 0
  for (const part of parts) {
    all.set(part, offset)
    offset += part.length
  }
  return all
}
