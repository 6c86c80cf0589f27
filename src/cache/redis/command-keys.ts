import type { Span } from '../engine.ts'
import type { Command } from './command.ts'
import { integerIn, textOf } from './protocol/number.ts'

/** Returns the keys of a request. `args[0]` is the command name. */
export function keysIn(args: readonly Span[], command: Command): readonly Span[] {
  const name = textOf(args[0] as Span).toLowerCase()
  const [first, last, step] = command.keys ?? [0, 0, 0]
  if (name === 'xread' || name === 'xreadgroup') {
    const start = 1 + args.findIndex((arg) => textOf(arg).toLowerCase() === 'streams')
    if (start === 0) return []
    // STREAMS is followed by the keys, and then by the same number of ids.
    const keyCount = Math.floor((args.length - start) / 2)
    return args.slice(start, start + keyCount)
  }
  const countIndex = KEY_COUNT_INDEXES[name]
  if (countIndex !== undefined) {
    const count = Number(integerIn(args[countIndex] as Span) ?? 0)
    const target = name.endsWith('store') ? args.slice(1, 2) : []
    return [...target, ...args.slice(countIndex + 1, countIndex + 1 + count)]
  }
  const end = last < 0 ? args.length + last : last
  const keys = args.filter((_, at) => at >= first && at <= end && (at - first) % step === 0)
  if (!STORE_COMMANDS.test(name)) return keys
  const storeIndex = args.findLastIndex((arg, at) => at > 1 && /^store(dist)?$/i.test(textOf(arg)))
  return [...keys, ...(storeIndex < 0 ? [] : args.slice(storeIndex + 1, storeIndex + 2))]
}

/** Commands that take a destination key in a STORE or STOREDIST option. */
const STORE_COMMANDS = /^(sort|georadius|georadiusbymember)$/

/** Index of the `numkeys` argument, for commands that have one. */
const KEY_COUNT_INDEXES: Readonly<Partial<Record<string, number>>> = {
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
