import { integerArg, tableArg } from './arguments.ts'
import { type Native, Several } from './values.ts'

/** `next`, which goes through all entries of a table. */
export const nextEntry: Native = (run, args) => {
  const table = tableArg(run, args, 0)
  const key = args[1]
  if (typeof key === 'string') run.read(key)
  const before = key === undefined ? 0 : table.placeOf(key)
  if (before === undefined) throw run.fault("invalid key to 'next'", 0)
  const place = table.nextPlace(before)
  run.spend(((place || table.places) - before) / PLACES_PER_STEP)
  return place === 0 ? undefined : new Several([table.keyAt(place), table.valueAt(place)])
}

/** What `ipairs` goes through a list with. */
export const nextItem: Native = (run, args) => {
  const next = integerArg(run, args, 1) + 1
  const value = tableArg(run, args, 0).get(next)
  return value === undefined ? undefined : new Several([next, value])
}

/** Slots of removed entries are skipped quickly. */
export const PLACES_PER_STEP = 4
