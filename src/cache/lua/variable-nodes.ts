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

export function outerNode(place: number): Evaluate {
  return (frame) => (frame.outer[place] as Cell).value
}

/** A global name that is not the library's. */
export function globalNode(name: string, line: number): Evaluate {
  return ({ run }) => run.globals.get(name) ?? missing(run, name, line)
}

function missing(run: Run, name: Value, line: number): never {
  const shown = typeof name === 'string' ? name : typeOf(name)
  throw run.fault(`Script attempted to access nonexistent global variable '${shown}'`, line)
}

/** `_G`, made for the few scripts that use it. */
export function allGlobalsNode(library: Table, line: number): Evaluate {
  return ({ run }) => {
    const known = run.globals.get('_G')
    if (known !== undefined) return known
    const all = new Table()
    for (const part of [library, run.globals]) {
      for (let place = part.nextPlace(0); place > 0; place = part.nextPlace(place)) {
        all.set(part.keyAt(place), part.valueAt(place))
      }
    }
    all.set('_G', all)
    all.metatable = Table.of({ __index: (_, args) => missing(run, args[1], line) })
    all.isFrozen = true
    run.globals.set('_G', all)
    return all
  }
}

/** Begins a variable. Each round of a loop has its own, which functions keep. */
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

export function outerSetter(place: number): Setter {
  return (frame, value) => {
    const cell = frame.outer[place] as Cell
    cell.value = value
  }
}

/** No script makes or changes global variables. */
export function globalSetter(line: number): Setter {
  return (frame) => {
    throw frame.run.fault('Attempt to modify a readonly table', line)
  }
}

/** A function with the variables that it uses of those around it. */
export function functionNode(code: Code, captures: readonly Capture[]): Evaluate {
  const sources = captures.map(({ from }) => from)
  return (frame) => {
    const outer = sources.map((from) =>
      typeof from === 'number' ? frame.outer[from] : frame.cells[from.slot],
    )
    return new Closure(code, outer as Cell[])
  }
}
