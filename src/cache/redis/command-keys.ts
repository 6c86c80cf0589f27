import type { Span } from '../engine.ts'
import type { Command } from './command.ts'
import { decodeLatin1, parseInteger } from './protocol/number.ts'

/** Returns the keys of a request. `args[0]` is the command name. */
export function keysIn(args: readonly Span[], command: Command): readonly Span[] {
  const name = decodeLatin1(args[0] as Span).toLowerCase()
  if (name === 'xread' || name === 'xreadgroup') return streamKeys(args)
  const countIndex = KEY_COUNT_INDEXES[name]
  if (countIndex !== undefined) {
    const count = Number(parseInteger(args[countIndex] as Span) ?? 0)
    const target = name.endsWith('store') ? args.slice(1, 2) : []
    return [...target, ...args.slice(countIndex + 1, countIndex + 1 + count)]
  }
  const keys = declaredKeys(args, command)
  return STORE_COMMANDS.test(name) ? [...keys, ...storeOptionKeys(args)] : keys
}

/** Returns the keys after STREAMS, which are followed by the same number of ids. */
function streamKeys(args: readonly Span[]): readonly Span[] {
  const streamsIndex = args.findIndex((arg) => decodeLatin1(arg).toLowerCase() === 'streams')
  if (streamsIndex < 0) return []
  const keysAndIds = args.slice(streamsIndex + 1)
  return keysAndIds.slice(0, Math.floor(keysAndIds.length / 2))
}

/** Returns the keys at the positions that the command declares. */
function declaredKeys(args: readonly Span[], { keys }: Command): readonly Span[] {
  if (keys === undefined) return []
  const [first, last, step] = keys
  const end = last < 0 ? args.length + last : last
  return args.filter((_, at) => at >= first && at <= end && (at - first) % step === 0)
}

/** Returns the key of the last STORE or STOREDIST option, or no key if there is no such option. */
function storeOptionKeys(args: readonly Span[]): readonly Span[] {
  const options = args.slice(2)
  const storeIndex = options.findLastIndex((arg) => /^store(dist)?$/i.test(decodeLatin1(arg)))
  return storeIndex < 0 ? [] : options.slice(storeIndex + 1, storeIndex + 2)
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
