import { ExhaustionFault, LimitFault, ScriptFault } from './fault.ts'
import type { Part } from './pattern.ts'
import type { Table } from './table.ts'

/** A place in a script from which something is called, and by which name. */
export type Site = {
  readonly line: number
  readonly name: string
  /** With a colon, so that the first argument is not counted. */
  readonly isMethod: boolean
}

/** For functions that the library calls. */
export const NOWHERE: Site = { line: 0, name: '?', isMethod: false }

/** Stops a script that takes too much. Each method returns why it has to end, if it has to. */
export type Guard = {
  /** Asked after each command, so it has to be quick. */
  checkTime(): string | undefined
  /** Asked every few milliseconds. */
  checkAll(): string | undefined
}

/** One execution of a script: where it is, and what it may still do. */
export class Run {
  readonly globals: Table
  /** The metatable of all texts. */
  readonly texts: Table
  /** Where the last call was made. */
  site = NOWHERE
  /** Where the function that runs was called. */
  caller = NOWHERE
  /** Compiled patterns, by their source text. */
  readonly patterns = new Map<string, readonly Part[]>()
  seed = 0
  readonly json: JsonSettings = {
    encodeDepth: 1_000,
    decodeDepth: 1_000,
    digits: 14,
    sparseRatio: 2,
    sparseSafe: 10,
    convertsSparse: false,
  }
  /** The version of the protocol in which commands answer the script. */
  protocol: 2 | 3 = 2
  readonly #guard: Guard | undefined
  /** Until the guard is asked. */
  #steps: number
  #depth = 0
  readonly #addresses = new Map<object, number>()

  constructor(globals: Table, texts: Table, guard: Guard | undefined) {
    this.#guard = guard
    this.#steps = guard === undefined ? UNGUARDED_STEPS_MAX : CHECK_STEPS
    this.globals = globals
    this.texts = texts
  }

  /** Pays for work. */
  spend(steps: number): void {
    this.#steps -= steps
    if (this.#steps < 0) this.#check(steps)
  }

  /** Call it after work whose cost is not known. */
  checkTime(): void {
    this.#stopFor(this.#guard?.checkTime())
  }

  #check(steps: number): void {
    // What is paid for at once may be allocated at once, before the guard could see it.
    if (this.#guard === undefined || steps > UNGUARDED_STEPS_MAX) {
      this.#stopFor('the script exceeded its execution limit')
    }
    this.#stopFor(this.#guard?.checkAll())
    this.#steps = CHECK_STEPS
  }

  #stopFor(reason: string | undefined): void {
    if (reason !== undefined) throw new ExhaustionFault(reason, this.site.line)
  }

  /** Pays for reading a text as a whole, if it is long. */
  read(text: string): void {
    if (text.length > SHORT) this.spend(text.length / TEXT_PER_STEP)
  }

  /** Refuses a text of this length before it is made, or pays for it. */
  size(length: number, line?: number): void {
    if (length > TEXT_MAX) throw this.limit('a string is too long', line)
    this.spend(length / TEXT_PER_STEP)
  }

  /** A text with something at its end; pays for that only. */
  append(text: string, end: string): string {
    if (text.length + end.length > TEXT_MAX) throw this.limit('a string is too long')
    this.spend(1 + end.length / TEXT_PER_STEP)
    return text + end
  }

  /**
   * Begins something that nests. Whoever begins it ends it with `leave`, but for faults: who
   * catches them resets the depth.
   */
  enter(levels: number): void {
    this.#depth += levels
    if (this.#depth > DEPTH_MAX) {
      this.#depth -= levels
      throw this.limit('stack overflow')
    }
  }

  leave(levels: number): void {
    this.#depth -= levels
  }

  get depth(): number {
    return this.#depth
  }

  /**
   * From 0 up to 1. The same numbers in each run, as in Redis: scripts that need others get a seed
   * as an argument.
   */
  random(): number {
    this.seed = (Math.imul(this.seed, 1_664_525) + 1_013_904_223) >>> 0
    return this.seed / 2 ** 32
  }

  /** A stand-in address, by which a script distinguishes tables and functions. */
  addressOf(value: object): string {
    const number = this.#addresses.get(value) ?? this.#addresses.size + 1
    this.#addresses.set(value, number)
    return `0x${(number * ADDRESS_STEP).toString(16).padStart(12, '0')}`
  }

  /** What a function of the library says about its call, or an operator in this line. */
  fault(message: string, line = this.site.line): ScriptFault {
    return new ScriptFault(placed(message, line), line || this.site.line)
  }

  /** The same for a limit of ours. */
  limit(message: string, line = this.site.line): ScriptFault {
    return new LimitFault(placed(message, line), line || this.site.line)
  }
}

/** A message as Lua has it, with the line if that is known. */
export function placed(message: string, line: number): string {
  return line === 0 ? message : `user_script:${line}: ${message}`
}

/** Some 100 ms, and at most 200 MB, since a step is also what is paid for 12 bytes of memory. */
const UNGUARDED_STEPS_MAX = 16_000_000
/** Some milliseconds, and 6 MB at most. What queues usually do takes a tenth of it. */
const CHECK_STEPS = 500_000
const TEXT_PER_STEP = 12
/** Reading them costs less than counting it. */
const SHORT = 256
/** As large as the values of a cache. */
const TEXT_MAX = 16 * 1_024 ** 2
/**
 * A level takes up to 100 bytes of the stack, of which Node has 984 KB. Commands need some of it
 * too.
 */
const DEPTH_MAX = 6_000
/** For a new table with some entries. */
export const TABLE_STEPS = 32
/** For an entry, which may be the first of its key. */
export const ENTRY_STEPS = 16
const ADDRESS_STEP = 32

/** The settings of `cjson` that a script may change for its own run. */
export type JsonSettings = {
  encodeDepth: number
  decodeDepth: number
  digits: number
  /** How many times longer than its number of items a list may be, unless it is short. */
  sparseRatio: number
  sparseSafe: number
  /** A list with too many gaps becomes an object instead of a fault. */
  convertsSparse: boolean
}
