import { integerArg, tableArg } from './arguments.ts'
import { MultiValue, type Native } from './values.ts'

/** Lua's `next`, which iterates over all entries of a table. */
export const nextEntry: Native = (run, args) => {
  const table = tableArg(run, args, 0)
  const key = args[1]
  if (typeof key === 'string') run.chargeRead(key)
  const previous = key === undefined ? 0 : table.positionOf(key)
  if (previous === undefined) throw run.fault("invalid key to 'next'", 0)
  const position = table.nextPosition(previous)
  const isAtEnd = position === 0
  const lastScanned = isAtEnd ? table.positionCount : position
  run.spend((lastScanned - previous) / POSITIONS_PER_STEP)
  if (isAtEnd) return undefined
  return new MultiValue([table.keyAt(position), table.valueAt(position)])
}

/** The iterator function that `ipairs` returns. */
export const nextItem: Native = (run, args) => {
  const next = integerArg(run, args, 1) + 1
  const value = tableArg(run, args, 0).get(next)
  return value === undefined ? undefined : new MultiValue([next, value])
}

/** Table positions scanned per step. Skipping a removed entry is cheap. */
export const POSITIONS_PER_STEP = 4
