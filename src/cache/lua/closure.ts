import type { Run } from './run.ts'
import { NOTHING, type Result, type Value } from './values.ts'

/** How a statement completes: run the next statement, leave the loop, or leave the function. */
export const NEXT = 0
export const BREAK = 1
export const RETURN = 2
export type Completion = typeof NEXT | typeof BREAK | typeof RETURN

export type Execute = (frame: Frame) => Completion
export type Evaluate = (frame: Frame) => Value
/** Evaluates a call or `...` to all of its values. */
export type EvaluateAll = (frame: Frame) => Result

/** Holds a variable that is shared between functions. */
export class Cell {
  value: Value

  constructor(value: Value) {
    this.value = value
  }
}

/**
 * The variables of a running function. Variables that inner functions capture are stored in `cells`
 * instead of `slots`, at the same index.
 */
export class Frame {
  readonly run: Run
  readonly slots: Value[]
  readonly cells: Cell[]
  /** Variables captured from enclosing functions. */
  readonly upvalues: readonly Cell[]
  /** The values of `...`. */
  readonly varargs: readonly Value[]
  result: Result | TailCall = NOTHING

  constructor(run: Run, code: Code, upvalues: readonly Cell[], args: readonly Value[]) {
    this.run = run
    this.upvalues = upvalues
    const { parameterCount, capturedSlots } = code
    const slots = new Array<Value>(code.slotCount)
    for (let at = 0; at < parameterCount; at++) slots[at] = args[at]
    this.slots = slots
    this.cells = code.hasCells ? new Array<Cell>(code.slotCount) : NO_CELLS
    for (const slot of capturedSlots) this.cells[slot] = new Cell(slots[slot])
    this.varargs = code.isVariadic ? args.slice(parameterCount) : NO_VALUES
  }
}

const NO_CELLS: Cell[] = []
const NO_VALUES: readonly Value[] = []

/** A compiled function. */
export type Code = {
  readonly parameterCount: number
  /** Slots of the parameters that inner functions capture. */
  readonly capturedSlots: readonly number[]
  readonly isVariadic: boolean
  readonly slotCount: number
  readonly hasCells: boolean
  /** Maximum number of stack levels that one call uses. */
  readonly levels: number
  readonly execute: Execute
}

/** A pending `return f(x)`. The calling function exits first, so tail calls use no stack. */
export class TailCall {
  readonly closure: Closure
  readonly args: readonly Value[]

  constructor(closure: Closure, args: readonly Value[]) {
    this.closure = closure
    this.args = args
  }
}

/** A function defined by a script, with its captured variables. */
export class Closure {
  readonly #code: Code
  readonly #upvalues: readonly Cell[]

  constructor(code: Code, upvalues: readonly Cell[]) {
    this.#code = code
    this.#upvalues = upvalues
  }

  call(run: Run, args: readonly Value[]): Result {
    const { caller } = run
    run.caller = run.site
    let result = this.#execute(run, args)
    while (result instanceof TailCall) result = result.closure.#execute(run, result.args)
    run.caller = caller
    return result
  }

  #execute(run: Run, args: readonly Value[]): Result | TailCall {
    const code = this.#code
    run.enter(code.levels)
    const frame = new Frame(run, code, this.#upvalues, args)
    code.execute(frame)
    run.leave(code.levels)
    return frame.result
  }
}
