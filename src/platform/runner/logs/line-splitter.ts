/**
 * Cuts the output of a program into lines. What is longer than `LINE_BYTES_MAX` comes as several.
 */
export class LineSplitter {
  #rest: Uint8Array[] = []
  #restBytes = 0

  /** The lines that end in `chunk`, without their ends. They may share its memory. */
  push(chunk: Uint8Array): readonly Uint8Array[] {
    const lines: Uint8Array[] = []
    let start = 0
    while (start < chunk.length) {
      const end = chunk.indexOf(NEWLINE, start)
      const most = start + LINE_BYTES_MAX - this.#restBytes
      const isWhole = end !== -1 && end <= most
      const stop = isWhole ? end : Math.min(chunk.length, most)
      this.#rest.push(chunk.subarray(start, stop))
      this.#restBytes += stop - start
      if (!isWhole && stop === chunk.length) break
      lines.push(this.#take())
      start = isWhole ? stop + 1 : stop
    }
    return lines
  }

  /** What has come without an end. */
  flush(): readonly Uint8Array[] {
    return this.#restBytes === 0 ? [] : [this.#take()]
  }

  #take(): Uint8Array {
    const [first, ...others] = this.#rest
    const line = others.length === 0 && first !== undefined ? first : joined(this.#rest)
    this.#rest = []
    this.#restBytes = 0
    return line.at(-1) === RETURN ? line.subarray(0, -1) : line
  }
}

/** Longer than a stack trace that a logger has put into one line of JSON. */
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
