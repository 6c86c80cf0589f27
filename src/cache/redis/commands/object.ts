import { spanOf } from '../../engine.ts'
import type { Collection } from '../collections/collection.ts'
import type { Commands } from '../command.ts'
import { SYNTAX } from '../errors.ts'
import { integerIn, textOf } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { HASH, LIST, SORTED_SET, STREAM, STRING } from '../values.ts'

/** What tools ask of a value besides its type. */
export const OBJECT_COMMANDS: Commands = {
  object: { arity: -2, keys: [2, 2, 1], run: object },
}

function object(client: Client): undefined {
  const { reply } = client
  const part = textOf(client.arg(1)).toLowerCase()
  if (part === 'help' && client.count === 2) {
    reply.array(HELP.length)
    for (const line of HELP) reply.status(line)
    return
  }
  if (!PARTS.has(part)) return reply.error(`ERR unknown subcommand '${part}'. Try OBJECT HELP.`)
  if (client.count !== 3) return reply.error(SYNTAX)
  const { engine } = client.cache
  const entry = engine.peek(client.arg(2))
  if (entry === 0) return reply.null()
  // Values are not shared.
  if (part === 'refcount') return reply.integer(1)
  if (part === 'encoding') return reply.text(encodingOf(client, engine.kindOf(entry)))
  reply.error('ERR access frequency and idle time are not tracked per key')
}

const PARTS = new Set(['encoding', 'refcount', 'freq', 'idletime'])

const HELP = [
  'OBJECT <subcommand> <key>. Subcommands are:',
  'ENCODING: the encoding that Redis would use for the value.',
  'REFCOUNT: always 1.',
  'FREQ, IDLETIME: not tracked.',
]

/** As Redis 7.2 would keep a value of this size with its own settings. */
function encodingOf(client: Client, kind: number): string {
  const items = client.collection(client.arg(2), kind)
  if (items === undefined || kind === STREAM) return 'stream'
  const { count } = items
  if (kind === STRING) return stringEncoding(client)
  if (kind === LIST) return isShort(items) ? 'listpack' : 'quicklist'
  if (kind === HASH) return count <= 512 && isSmall(items, count) ? 'listpack' : 'hashtable'
  // Half of its items are members, each with a letter before it.
  if (kind === SORTED_SET)
    return count <= 256 && isSmall(items, count / 2, 1) ? 'listpack' : 'skiplist'
  if (count <= 512 && hasIntegers(items)) return 'intset'
  return count <= 128 && isSmall(items, count) ? 'listpack' : 'hashtable'
}

function stringEncoding(client: Client): string {
  const value = client.valueOf(client.cache.engine.peek(client.arg(2)))
  if (integerIn(spanOf(value)) !== undefined) return 'int'
  return value.length <= 44 ? 'embstr' : 'raw'
}

/** Whether the first `count` items have nothing longer than 64 bytes. */
function isSmall(items: Collection, count: number, prefixBytes = 0): boolean {
  for (let place = 0; place < count; place++) {
    const [key, value] = [items.keyAt(place), items.valueAt(place)]
    if ((key?.length ?? 0) - prefixBytes > 64 || (value?.length ?? 0) > 64) return false
  }
  return true
}

/** Whether all values have 8 KB at most. */
function isShort(items: Collection): boolean {
  let left = 8 * 1_024
  for (let place = 0; place < items.count && left >= 0; place++) {
    // Redis keeps the size of each too.
    left -= (items.valueAt(place)?.length ?? 0) + 2
  }
  return left >= 0
}

function hasIntegers(items: Collection): boolean {
  for (let place = 0; place < items.count; place++) {
    const key = items.keyAt(place)
    if (key === undefined || integerIn(spanOf(key)) === undefined) return false
  }
  return true
}
