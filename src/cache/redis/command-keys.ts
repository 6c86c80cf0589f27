import type { Span } from '../engine.ts'
import type { Command } from './command.ts'
import { integerIn, textOf } from './protocol/number.ts'

/** The keys in a request, which begins with the name of the command. */
export function keysIn(args: readonly Span[], command: Command): readonly Span[] {
  const name = textOf(args[0] as Span).toLowerCase()
  const [first, last, step] = command.keys ?? [0, 0, 0]
  if (name === 'xread' || name === 'xreadgroup') {
    const start = 1 + args.findIndex((arg) => textOf(arg).toLowerCase() === 'streams')
    // As many places in them follow.
    return start === 0 ? [] : args.slice(start, start + Math.floor((args.length - start) / 2))
  }
  const countAt = COUNTS[name]
  if (countAt !== undefined) {
    const count = Number(integerIn(args[countAt] as Span) ?? 0)
    const target = name.endsWith('store') ? args.slice(1, 2) : []
    return [...target, ...args.slice(countAt + 1, countAt + 1 + count)]
  }
  const end = last < 0 ? args.length + last : last
  const keys = args.filter((_, at) => at >= first && at <= end && (at - first) % step === 0)
  if (!STORING.test(name)) return keys
  const store = args.findLastIndex((arg, at) => at > 1 && /^store(dist)?$/i.test(textOf(arg)))
  return [...keys, ...(store < 0 ? [] : args.slice(store + 1, store + 2))]
}

/** Commands that may have an option with a destination key. */
const STORING = /^(sort|georadius|georadiusbymember)$/

/** Where the argument is that says how many keys follow. */
const COUNTS: Readonly<Partial<Record<string, number>>> = {
  eval: 2,
  evalsha: 2,
  eval_ro: 2,
  evalsha_ro: 2,
  sintercard: 1,
  zintercard: 1,
  zinter: 1,
  zunion: 1,
  zdiff: 1,
  zinterstore: 2,
  zunionstore: 2,
  zdiffstore: 2,
  lmpop: 1,
  zmpop: 1,
  blmpop: 2,
  bzmpop: 2,
}
