import type { Capture, Expression, Variable } from './syntax.ts'

/** The local variables that can be seen at one place of a function. */
export class Scope {
  readonly isVariadic: boolean
  readonly captures: Capture[] = []
  /** How many there are at once, at most. */
  slotCount = 0
  /** How many loops are around this place. */
  loops = 0
  readonly #outer: Scope | undefined
  readonly #visible: Variable[] = []

  constructor(isVariadic: boolean, outer?: Scope) {
    this.isVariadic = isVariadic
    this.#outer = outer
  }

  /** The variable's slot becomes free when its block ends. Undefined when there are too many. */
  declare(name: string): Variable | undefined {
    const slot = this.#visible.length
    if (slot >= VARIABLES_MAX) return undefined
    const variable = { name, slot, isCaptured: false }
    this.#visible.push(variable)
    this.slotCount = Math.max(this.slotCount, slot + 1)
    return variable
  }

  /** What is declared from here on can be seen until the returned function is called. */
  begin(): () => void {
    const { length } = this.#visible
    return () => {
      this.#visible.length = length
    }
  }

  /** The variable that a name means here. */
  resolve(name: string, line: number): Expression {
    const variable = this.#find(name)
    if (variable !== undefined) return { kind: 'local', variable }
    const place = this.#capture(name)
    return place === undefined ? { kind: 'global', name, line } : { kind: 'outer', name, place }
  }

  #find(name: string): Variable | undefined {
    return this.#visible.findLast((variable) => variable.name === name)
  }

  /** While a function is read, a name outside of it means the same variable. */
  #capture(name: string): number | undefined {
    const known = this.captures.findIndex((capture) => capture.name === name)
    if (known >= 0) return known
    const outer = this.#outer
    if (outer === undefined) return undefined
    const variable = outer.#find(name)
    if (variable !== undefined) variable.isCaptured = true
    const from = variable ?? outer.#capture(name)
    return from === undefined ? undefined : this.captures.push({ name, from }) - 1
  }
}

/** As in Lua. */
export const VARIABLES_MAX = 200
