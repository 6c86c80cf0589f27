import { ExhaustionFault, LimitFault, ScriptFault } from './fault.ts'
import type { Part } from './pattern.ts'
import type { Table } from './table.ts'

/** A call site in a script: its line, and the name of the called function. */
export type Site = {
  readonly line: number
  readonly name: string
  /** True for a call with a colon, whose first argument is not counted in error messages. */
  readonly isMethod: boolean
}

/** Call site of the calls that library functions make. */
export const UNKNOWN_SITE: Site = { line: 0, name: '?', isMethod: false }

/** Stops a script that uses too many resources. Each method returns the reason to stop, if any. */
export type Guard = {
  /** Called after each command, so it must be fast. */
  checkTime(): string | undefined
  /** Called every few milliseconds. */
  checkAll(): string | undefined
}

/** The state of one script execution: its call sites, settings and remaining budget. */
export class Run {
  readonly globals: Table
  /** The metatable of all strings. */
  readonly stringMetatable: Table
  /** Site of the most recent call. */
  site = UNKNOWN_SITE
  /** Site from which the running function was called. */
  caller = UNKNOWN_SITE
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
  /** RESP version of the command replies that the script receives. */
  protocol: 2 | 3 = 2
  readonly #guard: Guard | undefined
  /** Steps that remain until the next guard check. */
  #stepsUntilCheck: number
  #depth = 0
  readonly #addresses = new Map<object, number>()

  constructor(globals: Table, stringMetatable: Table, guard: Guard | undefined) {
    this.#guard = guard
    this.#stepsUntilCheck = guard === undefined ? UNGUARDED_STEPS_MAX : CHECK_STEPS
    this.globals = globals
    this.stringMetatable = stringMetatable
  }

  /** Charges `steps` of work to the script, and checks the guard when a check is due. */
  spend(steps: number): void {
    this.#stepsUntilCheck -= steps
    if (this.#stepsUntilCheck < 0) this.#check(steps)
  }

  /** Checks the time limit. Call it after work of unknown cost. */
  checkTime(): void {
    this.#throwIfStopped(this.#guard?.checkTime())
  }

  #check(steps: number): void {
    // Without a guard, the budget is used up. With a guard, a single huge charge is rejected too:
    // it may precede one large allocation, which the guard would see too late.
    if (this.#guard === undefined || steps > UNGUARDED_STEPS_MAX) {
      this.#throwIfStopped('the script exceeded its execution limit')
    }
    this.#throwIfStopped(this.#guard?.checkAll())
    this.#stepsUntilCheck = CHECK_STEPS
  }

  #throwIfStopped(reason: string | undefined): void {
    if (reason !== undefined) throw new ExhaustionFault(reason, this.site.line)
  }

  /** Charges for reading an entire string. Short strings are free. */
  chargeRead(text: string): void {
    if (text.length > FREE_READ_LENGTH_MAX) this.spend(text.length / BYTES_PER_STEP)
  }

  /** Charges for a string that is about to be created. Throws if it would be too long. */
  chargeString(length: number, line?: number): void {
    if (length > STRING_LENGTH_MAX) throw this.limitFault('a string is too long', line)
    this.spend(length / BYTES_PER_STEP)
  }

  /** Concatenates two strings, and charges only for the appended part. */
  append(text: string, suffix: string): string {
    const length = text.length + suffix.length
    if (length > STRING_LENGTH_MAX) throw this.limitFault('a string is too long')
    this.spend(1 + suffix.length / BYTES_PER_STEP)
    return text + suffix
  }

  /**
   * Enters a nested construct that uses `levels` of stack. The caller must call `leave` afterwards,
   * unless an error is thrown: the code that catches the error resets the depth.
   */
  enter(levels: number): void {
    this.#depth += levels
    if (this.#depth > DEPTH_MAX) {
      this.#depth -= levels
      throw this.limitFault('stack overflow')
    }
  }

  leave(levels: number): void {
    this.#depth -= levels
  }

  get depth(): number {
    return this.#depth
  }

  /**
   * Returns a pseudo-random number in [0, 1). Every run gets the same sequence, so a script that
   * needs different numbers takes a seed as an argument.
   */
  random(): number {
    // The linear congruential generator from Numerical Recipes.
    this.seed = (Math.imul(this.seed, 1_664_525) + 1_013_904_223) >>> 0
    return this.seed / 2 ** 32
  }

  /** Returns a fake address, by which a script can distinguish tables and functions. */
  addressOf(value: object): string {
    const number = this.#addresses.get(value) ?? this.#addresses.size + 1
    this.#addresses.set(value, number)
    return `0x${(number * ADDRESS_STEP).toString(16).padStart(12, '0')}`
  }

  /** Returns a script error for `line`, which defaults to the line of the current call. */
  fault(message: string, line = this.site.line): ScriptFault {
    return new ScriptFault(withLinePrefix(message, line), line || this.site.line)
  }

  /** Returns an error like `fault`, for exceeding a limit of this implementation. */
  limitFault(message: string, line = this.site.line): ScriptFault {
    return new LimitFault(withLinePrefix(message, line), line || this.site.line)
  }
}

/** Prefixes a message with the script line as Lua does, if the line is known. */
export function withLinePrefix(message: string, line: number): string {
  return line === 0 ? message : `user_script:${line}: ${message}`
}

/** Step budget without a guard: about 100 ms, and at most 200 MB at 12 bytes per step. */
const UNGUARDED_STEPS_MAX = 16_000_000
/**
 * Steps between guard checks: a few milliseconds, and at most 6 MB. A typical job queue script uses
 * a tenth of this.
 */
const CHECK_STEPS = 500_000
const BYTES_PER_STEP = 12
/** Length up to which reading a string costs less than accounting for it. */
const FREE_READ_LENGTH_MAX = 256
/** Maximum string length, equal to the maximum size of a cache value. */
const STRING_LENGTH_MAX = 16 * 1_024 ** 2
/**
 * Maximum nesting depth. A level takes up to 100 bytes of Node's 984 KB stack, and commands need
 * some of the stack too.
 */
const DEPTH_MAX = 6_000
/** Cost of creating a table with a few entries. */
export const TABLE_STEPS = 32
/** Cost of setting a table entry, whose key may be new. */
export const ENTRY_STEPS = 16
const ADDRESS_STEP = 32

/** The settings of `cjson` that a script may change for its own run. */
export type JsonSettings = {
  encodeDepth: number
  decodeDepth: number
  digits: number
  /**
   * An array is too sparse if its length exceeds both `sparseSafe` and this multiple of its item
   * count.
   */
  sparseRatio: number
  sparseSafe: number
  /** If true, an array that is too sparse is encoded as an object instead of raising an error. */
  convertsSparse: boolean
}
