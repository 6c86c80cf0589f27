import { spanOf } from '../../engine.ts'
import type { Collection } from '../collections/collection.ts'
import type { Commands } from '../command.ts'
import { SYNTAX } from '../errors.ts'
import { decodeLatin1, parseInteger } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { HASH, LIST, SORTED_SET, STREAM, STRING } from '../values.ts'

/** OBJECT, which tools use to inspect a value. */
export const OBJECT_COMMANDS: Commands = {
  object: { arity: -2, keys: [2, 2, 1], run: object },
}

function object(client: Client): undefined {
  const { reply } = client
  const subcommand = decodeLatin1(client.arg(1)).toLowerCase()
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
  if (kind === HASH) {
    const isCompact = count <= HASH_LISTPACK_ENTRIES_MAX && hasSmallItems(items, count)
    return isCompact ? 'listpack' : 'hashtable'
  }
  if (kind === SORTED_SET) {
    // The first half of a sorted set's items are its members, each with a one-byte prefix.
    const memberCount = count / 2
    const isCompact =
      memberCount <= SORTED_SET_LISTPACK_ENTRIES_MAX && hasSmallItems(items, memberCount, 1)
    return isCompact ? 'listpack' : 'skiplist'
  }
  if (count <= INTSET_ENTRIES_MAX && hasOnlyIntegers(items)) return 'intset'
  const isCompact = count <= SET_LISTPACK_ENTRIES_MAX && hasSmallItems(items, count)
  return isCompact ? 'listpack' : 'hashtable'
}

/** The default limits of Redis 7.2 for its compact encodings. */
const HASH_LISTPACK_ENTRIES_MAX = 512
const SORTED_SET_LISTPACK_ENTRIES_MAX = 128
const SET_LISTPACK_ENTRIES_MAX = 128
const INTSET_ENTRIES_MAX = 512
const LISTPACK_VALUE_BYTES_MAX = 64
const LIST_LISTPACK_BYTES_MAX = 8 * 1_024
const EMBSTR_BYTES_MAX = 44

function stringEncoding(client: Client): string {
  const value = client.valueOf(client.cache.engine.peek(client.arg(2)))
  if (parseInteger(spanOf(value)) !== undefined) return 'int'
  return value.length <= EMBSTR_BYTES_MAX ? 'embstr' : 'raw'
}

/**
 * Reports whether the keys and values of the first `count` items are small enough for a listpack.
 */
function hasSmallItems(items: Collection, count: number, prefixBytes = 0): boolean {
  for (let index = 0; index < count; index++) {
    const keyBytes = (items.keyAt(index)?.length ?? 0) - prefixBytes
    const valueBytes = items.valueAt(index)?.length ?? 0
    if (Math.max(keyBytes, valueBytes) > LISTPACK_VALUE_BYTES_MAX) return false
  }
  return true
}

/** Reports whether a list's elements fit into a single listpack. */
function fitsInListpack(items: Collection): boolean {
  let remainingBytes = LIST_LISTPACK_BYTES_MAX
  for (let index = 0; index < items.count && remainingBytes >= 0; index++) {
    // Redis adds two bytes per element for its size.
    remainingBytes -= (items.valueAt(index)?.length ?? 0) + 2
  }
  return remainingBytes >= 0
}

function hasOnlyIntegers(items: Collection): boolean {
  for (let index = 0; index < items.count; index++) {
    const key = items.keyAt(index)
    if (key === undefined || parseInteger(spanOf(key)) === undefined) return false
  }
  return true
}
