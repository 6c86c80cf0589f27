import type { Capture, Expression, Variable } from './syntax.ts'

/** Tracks the local variables that are in scope while a function is parsed. */
export class Scope {
  readonly isVariadic: boolean
  readonly captures: Capture[] = []
  /** Maximum number of variables that are in scope at the same time. */
  slotCount = 0
  /** Number of loops that enclose the current position. */
  loops = 0
  readonly #outer: Scope | undefined
  readonly #visible: Variable[] = []

  constructor({ isVariadic, outer }: { readonly isVariadic: boolean; readonly outer?: Scope }) {
    this.isVariadic = isVariadic
    this.#outer = outer
  }

  /**
   * Declares a variable, whose slot is freed when its block ends. Returns undefined if there are
   * too many variables.
   */
  declare(name: string): Variable | undefined {
    const slot = this.#visible.length
    if (slot >= VARIABLES_MAX) return undefined
    const variable = { name, slot, isCaptured: false }
    this.#visible.push(variable)
    this.slotCount = Math.max(this.slotCount, slot + 1)
    return variable
  }

  /** Opens a block. The returned function closes it, which ends the scope of its variables. */
  begin(): () => void {
    const { length } = this.#visible
    return () => {
      this.#visible.length = length
    }
  }

  /** Resolves a name to a local variable, a captured variable or a global. */
  resolve(name: string, line: number): Expression {
    const variable = this.#find(name)
    if (variable !== undefined) return { kind: 'local', variable }
    const upvalueIndex = this.#capture(name)
    if (upvalueIndex === undefined) return { kind: 'global', name, line }
    return { kind: 'outer', name, upvalueIndex }
  }

  #find(name: string): Variable | undefined {
    return this.#visible.findLast((variable) => variable.name === name)
  }

  /**
   * Captures a variable of an enclosing function, and returns its index in `captures`. Captures are
   * found by name, since outer scopes do not change while this function is parsed.
   */
  #capture(name: string): number | undefined {
    const existing = this.captures.findIndex((capture) => capture.name === name)
    if (existing >= 0) return existing
    const outer = this.#outer
    if (outer === undefined) return undefined
    const variable = outer.#find(name)
    if (variable !== undefined) variable.isCaptured = true
    const from = variable ?? outer.#capture(name)
    if (from === undefined) return undefined
    this.captures.push({ name, from })
    return this.captures.length - 1
  }
}

/** Maximum number of local variables in a function, the same as in Lua. */
export const VARIABLES_MAX = 200
