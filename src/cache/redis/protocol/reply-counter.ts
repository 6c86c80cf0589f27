/** Counts the complete replies in a RESP byte stream without buffering them. */
export class ReplyCounter {
  /** Number of complete push messages so far. */
  pushCount = 0
  /** Remaining bytes of the current bulk string, including its CRLF. */
  #bytesToSkip = 0
  /** The part of the current line that has been read. */
  #line = ''
  /** Remaining element count of each enclosing array. It is negative for a push message. */
  readonly #openArrays: number[] = []

  /** Whether the stream is at a reply boundary. */
  get isAtBoundary(): boolean {
    return this.#bytesToSkip === 0 && this.#line === '' && this.#openArrays.length === 0
  }

  /**
   * Consumes bytes, and returns the number of replies that they complete. Push messages do not
   * count.
   */
  push(bytes: Uint8Array): number {
    let completed = 0
    let at = 0
    while (at < bytes.length) {
      if (this.#bytesToSkip > 0) {
        const size = Math.min(this.#bytesToSkip, bytes.length - at)
        this.#bytesToSkip -= size
        at += size
        if (this.#bytesToSkip === 0) completed += this.#completeElement()
        continue
      }
      const end = bytes.indexOf(LF, at)
      const stop = end < 0 ? bytes.length : end + 1
      for (; at < stop; at++) {
        // Truncate long lines. They are errors or statuses, whose text is not needed.
        if (this.#line.length < LINE_MAX) this.#line += String.fromCharCode(bytes[at] as number)
      }
      if (end < 0) break
      completed += this.#consumeLine(this.#line)
      this.#line = ''
    }
    return completed
  }

  /** Consumes one line. Returns 1 if it completes a reply, else 0. */
  #consumeLine(line: string): number {
    const count = Number.parseInt(line.slice(1), 10)
    const type = line[0] ?? ''
    const isString = type === '$' || type === '='
    if (isString && count >= 0) {
      this.#bytesToSkip = count + CRLF_BYTES
      return 0
    }
    let items = 0
    // A map has two elements per pair. `*`, `>` and `~` begin an array, a push message and a set.
    if (type === '%') items = 2 * count
    else if ('*>~'.includes(type)) items = count
    if (items <= 0) return this.#completeElement()
    this.#openArrays.push(type === '>' ? -items : items)
    return 0
  }

  /**
   * Completes an element and any arrays that it fills. Returns 1 if a reply is complete, else 0.
   */
  #completeElement(): number {
    while (this.#openArrays.length > 0) {
      const innermost = this.#openArrays.pop() as number
      const isPush = innermost < 0
      const remaining = isPush ? innermost + 1 : innermost - 1
      if (remaining !== 0) {
        this.#openArrays.push(remaining)
        return 0
      }
      if (isPush && this.#openArrays.length === 0) {
        this.pushCount++
        return 0
      }
    }
    return 1
  }
}

const LF = 0x0a
const CRLF_BYTES = 2
/** Number of characters that are kept of a line, enough for a type and any length. */
const LINE_MAX = 32
