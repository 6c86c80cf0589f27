import { spanOf } from '../../engine.ts'
import type { Collection } from '../collections/collection.ts'
import type { Commands } from '../command.ts'
import { SYNTAX } from '../errors.ts'
import { integerIn, textOf } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { HASH, LIST, SORTED_SET, STREAM, STRING } from '../values.ts'

/** OBJECT, which tools use to inspect a value. */
export const OBJECT_COMMANDS: Commands = {
  object: { arity: -2, keys: [2, 2, 1], run: object },
}

function object(client: Client): undefined {
  const { reply } = client
  const subcommand = textOf(client.arg(1)).toLowerCase()
  if (subcommand === 'help' && client.count === 2) {
    reply.array(HELP.length)
    for (const line of HELP) reply.status(line)
    return
  }
  if (!SUBCOMMANDS.has(subcommand)) {
    return reply.error(`ERR unknown subcommand '${subcommand}'. Try OBJECT HELP.`)
  }
  if (client.count !== 3) return reply.error(SYNTAX)
  const { engine } = client.cache
  const entry = engine.peek(client.arg(2))
  if (entry === 0) return reply.null()
  // Values are never shared between keys.
  if (subcommand === 'refcount') return reply.integer(1)
  if (subcommand === 'encoding') return reply.text(encodingOf(client, engine.kindOf(entry)))
  reply.error('ERR access frequency and idle time are not tracked per key')
}

const SUBCOMMANDS = new Set(['encoding', 'refcount', 'freq', 'idletime'])

const HELP = [
  'OBJECT <subcommand> <key>. Subcommands are:',
  'ENCODING: the encoding that Redis would use for the value.',
  'REFCOUNT: always 1.',
  'FREQ, IDLETIME: not tracked.',
]

/** Returns the encoding that Redis 7.2 would use for this value with its default settings. */
function encodingOf(client: Client, kind: number): string {
  const items = client.collection(client.arg(2), kind)
  if (items === undefined || kind === STREAM) return 'stream'
  const { count } = items
  if (kind === STRING) return stringEncoding(client)
  if (kind === LIST) return fitsInListpack(items) ? 'listpack' : 'quicklist'
  if (kind === HASH) return count <= 512 && hasSmallItems(items, count) ? 'listpack' : 'hashtable'
  // The first half of a sorted set's items are its members, each with a one-byte prefix.
  if (kind === SORTED_SET) {
    return count <= 256 && hasSmallItems(items, count / 2, 1) ? 'listpack' : 'skiplist'
  }
  if (count <= 512 && hasOnlyIntegers(items)) return 'intset'
  return count <= 128 && hasSmallItems(items, count) ? 'listpack' : 'hashtable'
}

function stringEncoding(client: Client): string {
  const value = client.valueOf(client.cache.engine.peek(client.arg(2)))
  if (integerIn(spanOf(value)) !== undefined) return 'int'
  return value.length <= 44 ? 'embstr' : 'raw'
}

/** Reports whether the keys and values of the first `count` items are at most 64 bytes each. */
function hasSmallItems(items: Collection, count: number, prefixBytes = 0): boolean {
  for (let index = 0; index < count; index++) {
    const [key, value] = [items.keyAt(index), items.valueAt(index)]
    if ((key?.length ?? 0) - prefixBytes > 64 || (value?.length ?? 0) > 64) return false
  }
  return true
}

/** Reports whether a list's elements take at most 8 KB in total. */
function fitsInListpack(items: Collection): boolean {
  let remainingBytes = 8 * 1_024
  for (let index = 0; index < items.count && remainingBytes >= 0; index++) {
    // Redis adds two bytes per element for its size.
    remainingBytes -= (items.valueAt(index)?.length ?? 0) + 2
  }
  return remainingBytes >= 0
}

function hasOnlyIntegers(items: Collection): boolean {
  for (let index = 0; index < items.count; index++) {
    const key = items.keyAt(index)
    if (key === undefined || integerIn(spanOf(key)) === undefined) return false
  }
  return true
}
