import type { Part } from './pattern.ts'
import type { Run } from './run.ts'
import type { Value } from './values.ts'

/**
 * Matches a Lua pattern against a string by backtracking. It allocates memory only for captures,
 * and charges the run for each step.
 */
export class Match {
  /** Start and end offset of each capture. An end may also be `OPEN` or `POSITION`. */
  readonly #starts: number[] = []
  readonly #ends: number[] = []
  readonly #run: Run
  readonly #text: string
  readonly #parts: readonly Part[]
  /** Upper bound of the stack levels that matching uses. A single character needs none. */
  readonly #levels: number

  constructor(run: Run, text: string, parts: readonly Part[]) {
    this.#run = run
    this.#text = text
    this.#parts = parts
    const isSingleChar = (part: Part) => part.kind === 'letters' && part.repeat === ''
    this.#levels = parts.filter((part) => !isSingleChar(part)).length * PART_LEVELS
  }

  /** Matches the pattern at `start`. Returns the end of the match, or -1. */
  endFrom(start: number): number {
    this.#starts.length = 0
    this.#ends.length = 0
    this.#run.enter(this.#levels)
    const end = this.#matchParts(0, start)
    this.#run.leave(this.#levels)
    return end
  }

  /** Returns the captures of the last match. */
  captures(): Value[] {
    return this.#starts.map((_, at) => this.#capture(at))
  }

  /** Returns a capture by its number. 0 is the whole match, as is 1 if there are no captures. */
  capture(number: number, start: number, end: number): Value {
    const isWhole = number === 0 || (number === 1 && this.#starts.length === 0)
    return isWhole ? this.#text.slice(start, end) : this.#capture(number - 1)
  }

  #capture(at: number): Value {
    const from = this.#starts[at]
    const to = this.#ends[at]
    if (from === undefined || to === undefined) throw this.#run.fault('invalid capture index')
    if (to === OPEN) throw this.#run.fault('unfinished capture')
    return to === POSITION ? from + 1 : this.#text.slice(from, to)
  }

  /** Matches the parts from index `first` on. Returns the end of the match, or -1. */
  #matchParts(first: number, start: number): number {
    let at = start
    for (let index = first; index < this.#parts.length; index++) {
      const part = this.#parts[index] as Part
      this.#run.spend(PART_STEPS)
      if (part.kind === 'letters') {
        if (part.repeat !== '') return this.#repeat(part.set, part.repeat, index + 1, at)
        if (!this.#isCharInSet(part.set, at)) return -1
        at++
      } else if (part.kind === 'open' || part.kind === 'position') {
        return this.#open(part.kind === 'open' ? OPEN : POSITION, index + 1, at)
      } else if (part.kind === 'close') {
        return this.#close(index + 1, at)
      } else {
        at = this.#matchSpecial(part, at)
        if (at < 0) return -1
      }
    }
    return at
  }

  #isCharInSet(set: Uint8Array, at: number): boolean {
    return at < this.#text.length && set[this.#text.charCodeAt(at)] === 1
  }

  /**
   * Matches a repeated set, and then the parts from index `next` on. `-` tries the shortest
   * repetition first, and `*`, `+` and `?` the longest.
   */
  #repeat(set: Uint8Array, repeat: string, next: number, start: number): number {
    if (repeat === '-') {
      for (let at = start; ; at++) {
        const end = this.#matchParts(next, at)
        if (end >= 0 || !this.#isCharInSet(set, at)) return end
      }
    }
    const minEnd = repeat === '+' ? start + 1 : start
    let at = start
    const maxEnd = repeat === '?' ? start + 1 : this.#text.length
    while (at < maxEnd && this.#isCharInSet(set, at)) at++
    this.#run.spend((at - start) / CHARS_PER_STEP)
    // The last part needs no backtracking, since nothing after it can fail.
    if (next === this.#parts.length) return at < minEnd ? -1 : at
    for (; at >= minEnd; at--) {
      const end = this.#matchParts(next, at)
      if (end >= 0) return end
    }
    return -1
  }

  #open(end: typeof OPEN | typeof POSITION, next: number, at: number): number {
    if (this.#starts.length >= CAPTURES_MAX) throw this.#run.fault('too many captures')
    const { length } = this.#starts
    this.#starts.push(at)
    this.#ends.push(end)
    const matchEnd = this.#matchParts(next, at)
    if (matchEnd < 0) {
      this.#starts.length = length
      this.#ends.length = length
    }
    return matchEnd
  }

  #close(next: number, at: number): number {
    const capture = this.#ends.lastIndexOf(OPEN)
    if (capture < 0) throw this.#run.fault('invalid pattern capture')
    this.#ends[capture] = at
    const matchEnd = this.#matchParts(next, at)
    if (matchEnd < 0) this.#ends[capture] = OPEN
    return matchEnd
  }

  /** Matches `$`, a frontier, a back-reference or `%b`. Returns the end of the match, or -1. */
  #matchSpecial(part: Part, at: number): number {
    const text = this.#text
    if (part.kind === 'end') return at === text.length ? at : -1
    if (part.kind === 'frontier') {
      const before = at === 0 ? 0 : text.charCodeAt(at - 1)
      const after = at < text.length ? text.charCodeAt(at) : 0
      return part.set[before] === 0 && part.set[after] === 1 ? at : -1
    }
    if (part.kind === 'again') {
      const from = this.#starts[part.capture]
      const to = this.#ends[part.capture] ?? OPEN
      if (to === POSITION) return -1
      if (from === undefined || to === OPEN) throw this.#run.fault('invalid capture index')
      this.#run.spend((to - from) / CHARS_PER_STEP)
      return text.startsWith(text.slice(from, to), at) ? at + to - from : -1
    }
    return part.kind === 'balance' ? this.#balance(part.open, part.close, at) : -1
  }

  #balance(open: number, close: number, start: number): number {
    const text = this.#text
    if (start >= text.length || text.charCodeAt(start) !== open) return -1
    let depth = 1
    for (let at = start + 1; at < text.length; at++) {
      const code = text.charCodeAt(at)
      if (code === close) depth--
      else if (code === open) depth++
      if (depth > 0) continue
      this.#run.spend((at - start) / CHARS_PER_STEP)
      return at + 1
    }
    this.#run.spend((text.length - start) / CHARS_PER_STEP)
    return -1
  }
}

/** Markers in `#ends`: a capture that is still open, and a position capture `()`. */
const OPEN = -1
const POSITION = -2
/** The same limit as in Lua. */
const CAPTURES_MAX = 32
const CHARS_PER_STEP = 4
const PART_STEPS = 3
const PART_LEVELS = 3
