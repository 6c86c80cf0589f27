import { Cell, Closure, type Code, type Evaluate, type Frame } from './closure.ts'
import type { Run } from './run.ts'
import type { Capture, Variable } from './syntax.ts'
import { Table } from './table.ts'
import { typeOf, type Value } from './values.ts'

export type Setter = (frame: Frame, value: Value) => void

export function localNode({ isCaptured, slot }: Variable): Evaluate {
  if (isCaptured) return (frame) => (frame.cells[slot] as Cell).value
  return (frame) => frame.slots[slot]
}

export function outerNode(upvalueIndex: number): Evaluate {
  return (frame) => (frame.upvalues[upvalueIndex] as Cell).value
}

/** Returns a node that reads a global variable that the library does not define. */
export function globalNode(name: string, line: number): Evaluate {
  return ({ run }) => run.globals.get(name) ?? throwUndefinedGlobal(run, name, line)
}

function throwUndefinedGlobal(run: Run, name: Value, line: number): never {
  const label = typeof name === 'string' ? name : typeOf(name)
  throw run.fault(`Script attempted to access nonexistent global variable '${label}'`, line)
}

/** Returns a node for `_G`. The table is built on first use, since few scripts need it. */
export function allGlobalsNode(library: Table, line: number): Evaluate {
  return ({ run }) => {
    const existing = run.globals.get('_G')
    if (existing !== undefined) return existing
    const all = new Table()
    for (const source of [library, run.globals]) {
      for (let at = source.nextPosition(0); at > 0; at = source.nextPosition(at)) {
        all.set(source.keyAt(at), source.valueAt(at))
      }
    }
    all.set('_G', all)
    all.metatable = Table.of({ __index: (_, args) => throwUndefinedGlobal(run, args[1], line) })
    all.isFrozen = true
    run.globals.set('_G', all)
    return all
  }
}

/**
 * Returns a setter that declares a variable. A captured variable gets a new cell each time, so
 * closures from different loop iterations do not share it.
 */
export function declaration({ isCaptured, slot }: Variable): Setter {
  if (isCaptured) {
    return (frame, value) => {
      frame.cells[slot] = new Cell(value)
    }
  }
  return (frame, value) => {
    frame.slots[slot] = value
  }
}

export function localSetter({ isCaptured, slot }: Variable): Setter {
  if (isCaptured) {
    return (frame, value) => {
      const cell = frame.cells[slot] as Cell
      cell.value = value
    }
  }
  return (frame, value) => {
    frame.slots[slot] = value
  }
}

export function outerSetter(upvalueIndex: number): Setter {
  return (frame, value) => {
    const cell = frame.upvalues[upvalueIndex] as Cell
    cell.value = value
  }
}

/** Returns a setter that always throws: scripts cannot create or change global variables. */
export function globalSetter(line: number): Setter {
  return (frame) => {
    throw frame.run.fault('Attempt to modify a readonly table', line)
  }
}

/** Returns a node that creates a closure, capturing variables from the enclosing function. */
export function functionNode(code: Code, captures: readonly Capture[]): Evaluate {
  const sources = captures.map(({ from }) => from)
  return (frame) => {
    const upvalues = sources.map((from) =>
      typeof from === 'number' ? frame.upvalues[from] : frame.cells[from.slot],
    )
    return new Closure(code, upvalues as Cell[])
  }
}
