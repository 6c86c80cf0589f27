import type { Run } from './run.ts'
import { NOTHING, type Result, type Value } from './values.ts'

/** How a statement has ended: the next one follows, its loop is left, or the function. */
export const NEXT = 0
export const BREAK = 1
export const RETURN = 2
export type Ending = typeof NEXT | typeof BREAK | typeof RETURN

export type Execute = (frame: Frame) => Ending
export type Evaluate = (frame: Frame) => Value
/** All results of a call, or of `...`. */
export type EvaluateAll = (frame: Frame) => Result

/** A variable that functions share. */
export class Cell {
  value: Value

  constructor(value: Value) {
    this.value = value
  }
}

/**
 * The variables of a function that runs. Those that other functions use are in `cells`, under the
 * same places.
 */
export class Frame {
  readonly run: Run
  readonly slots: Value[]
  readonly cells: Cell[]
  /** From the functions around it. */
  readonly outer: readonly Cell[]
  /** What `...` stands for. */
  readonly rest: readonly Value[]
  result: Result | TailCall = NOTHING

  constructor(run: Run, code: Code, outer: readonly Cell[], args: readonly Value[]) {
    this.run = run
    this.outer = outer
    const { parameterCount, captured } = code
    const slots = new Array<Value>(code.slotCount)
    for (let at = 0; at < parameterCount; at++) slots[at] = args[at]
    this.slots = slots
    this.cells = code.hasCells ? new Array<Cell>(code.slotCount) : NO_CELLS
    for (const slot of captured) this.cells[slot] = new Cell(slots[slot])
    this.rest = code.isVariadic ? args.slice(parameterCount) : NO_VALUES
  }
}

const NO_CELLS: Cell[] = []
const NO_VALUES: readonly Value[] = []

/** A compiled function. */
export type Code = {
  readonly parameterCount: number
  /** The places of parameters that functions inside use. */
  readonly captured: readonly number[]
  readonly isVariadic: boolean
  readonly slotCount: number
  readonly hasCells: boolean
  /** How deeply it nests, at most. */
  readonly levels: number
  readonly execute: Execute
}

/** `return f(x)`: the function that returns ends first, so that it may go on like this for ever. */
export class TailCall {
  readonly closure: Closure
  readonly args: readonly Value[]

  constructor(closure: Closure, args: readonly Value[]) {
    this.closure = closure
    this.args = args
  }
}

/** A function of a script. */
export class Closure {
  readonly #code: Code
  readonly #outer: readonly Cell[]

  constructor(code: Code, outer: readonly Cell[]) {
    this.#code = code
    this.#outer = outer
  }

  call(run: Run, args: readonly Value[]): Result {
    const { caller } = run
    run.caller = run.site
    let result = this.#begin(run, args)
    while (result instanceof TailCall) result = result.closure.#begin(run, result.args)
    run.caller = caller
    return result
  }

  #begin(run: Run, args: readonly Value[]): Result | TailCall {
    const code = this.#code
    run.enter(code.levels)
    const frame = new Frame(run, code, this.#outer, args)
    code.execute(frame)
    run.leave(code.levels)
    return frame.result
  }
}
