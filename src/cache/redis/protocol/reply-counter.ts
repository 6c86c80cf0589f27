/** Finds the ends of replies in what is passed on, without keeping any of it. */
export class ReplyCounter {
  /** How many messages that nobody asked for have ended. */
  messages = 0
  /** The bytes of the body of a string and its line end, still to come. */
  #skipped = 0
  /** The beginning of a line that was cut off. */
  #line = ''
  /** How many items the lists around the current one still need. */
  readonly #open: number[] = []

  /** Whether the last reply is whole. */
  get isBetween(): boolean {
    return this.#skipped === 0 && this.#line === '' && this.#open.length === 0
  }

  /** Returns how many replies end in these bytes; messages that nobody asked for do not count. */
  push(bytes: Uint8Array): number {
    let ended = 0
    let at = 0
    while (at < bytes.length) {
      if (this.#skipped > 0) {
        const size = Math.min(this.#skipped, bytes.length - at)
        this.#skipped -= size
        at += size
        if (this.#skipped === 0) ended += this.#end()
        continue
      }
      const end = bytes.indexOf(LF, at)
      const stop = end < 0 ? bytes.length : end + 1
      for (; at < stop; at++) {
        // Longer lines are errors and words, whose text is nothing to count.
        if (this.#line.length < LINE_MAX) this.#line += String.fromCharCode(bytes[at] as number)
      }
      if (end < 0) break
      ended += this.#take(this.#line)
      this.#line = ''
    }
    return ended
  }

  #take(line: string): number {
    const count = Number.parseInt(line.slice(1), 10)
    const letter = line[0] ?? ''
    if ((letter === '$' || letter === '=') && count >= 0) {
      this.#skipped = count + 2
      return 0
    }
    const items = letter === '%' ? 2 * count : '*>~'.includes(letter) ? count : 0
    if (items <= 0) return this.#end()
    this.#open.push(letter === '>' ? -items : items)
    return 0
  }

  /** One item is whole, and with it perhaps the lists around it. */
  #end(): number {
    for (let last = this.#open.pop(); last !== undefined; last = this.#open.pop()) {
      const left = last > 0 ? last - 1 : last + 1
      if (left !== 0) {
        this.#open.push(left)
        return 0
      }
      if (last < 0 && this.#open.length === 0) {
        this.messages++
        return 0
      }
    }
    return 1
  }
}

const LF = 0x0a
const LINE_MAX = 32
