import { type Span, spanOf } from '../../engine.ts'
import { List, type ListEnd } from '../collections/list.ts'
import { type Commands, KEY } from '../command.ts'
import { NO_INTEGER, NO_KEY, SYNTAX } from '../errors.ts'
import { decodeLatin1, INT64_MIN, parseInteger } from '../protocol/number.ts'
import { OK } from '../protocol/reply.ts'
import type { Client } from '../server/client.ts'
import { areSame, LIST } from '../values.ts'
import { LIST_MOVE_COMMANDS, popSome } from './list-move.ts'

export const LIST_COMMANDS: Commands = {
  lpush: { arity: -3, keys: KEY, isWrite: true, run: (client) => push(client, 'left') },
  rpush: { arity: -3, keys: KEY, isWrite: true, run: (client) => push(client, 'right') },
  lpushx: { arity: -3, keys: KEY, isWrite: true, run: (client) => pushToExisting(client, 'left') },
  rpushx: { arity: -3, keys: KEY, isWrite: true, run: (client) => pushToExisting(client, 'right') },
  lpop: { arity: -2, keys: KEY, isWrite: true, run: (client) => pop(client, 'left') },
  rpop: { arity: -2, keys: KEY, isWrite: true, run: (client) => pop(client, 'right') },
  llen: {
    arity: 2,
    keys: KEY,
    run: (client) => withList(client, (list) => client.reply.integer(list.count)),
  },
  lindex: { arity: 3, keys: KEY, run: lindex },
  lrange: { arity: 4, keys: KEY, run: lrange },
  lset: { arity: 4, keys: KEY, isWrite: true, run: lset },
  linsert: { arity: 5, keys: KEY, isWrite: true, run: linsert },
  lrem: { arity: 4, keys: KEY, isWrite: true, run: lrem },
  ltrim: { arity: 4, keys: KEY, isWrite: true, run: ltrim },
  lpos: { arity: -3, keys: KEY, run: lpos },
  ...LIST_MOVE_COMMANDS,
}

function withList(client: Client, handle: (list: List) => undefined): undefined {
  const items = client.collection(client.arg(1), LIST)
  if (items !== undefined) handle(new List(items))
}

function push(client: Client, end: ListEnd): undefined {
  const items = client.collectionForWrite(client.arg(1), LIST)
  if (items === undefined) return
  const list = new List(items)
  for (let at = 2; at < client.count; at++) list.push(end, client.arg(at))
  client.reply.integer(list.count)
}

function pushToExisting(client: Client, end: ListEnd): undefined {
  if (client.cache.engine.peek(client.arg(1)) === 0) client.reply.integer(0)
  else push(client, end)
}

function pop(client: Client, end: ListEnd): undefined {
  if (client.count > 3) {
    const name = decodeLatin1(client.arg(0)).toLowerCase()
    return client.reply.error(`ERR wrong number of arguments for '${name}' command`)
  }
  const maxCount = client.count === 3 ? parseInteger(client.arg(2)) : 1
  if (maxCount === undefined || maxCount < 0) {
    return client.reply.error('ERR value is out of range, must be positive')
  }
  withList(client, (list) => {
    if (client.count === 2) return client.reply.bulkOrNull(list.pop(end))
    if (list.count === 0) return client.reply.nullArray()
    popSome(client, list, end, Number(maxCount))
  })
}

/** Converts a Redis index, which counts from the end if negative, to a zero-based index. */
function resolveIndex(redisIndex: number | bigint, count: number): number {
  const index = Number(redisIndex)
  return index < 0 ? index + count : index
}

function lindex(client: Client): undefined {
  const redisIndex = parseInteger(client.arg(2))
  if (redisIndex === undefined) return client.reply.error(NO_INTEGER)
  withList(client, (list) => client.reply.bulkOrNull(list.at(resolveIndex(redisIndex, list.count))))
}

/**
 * Parses the inclusive `start` and `stop` arguments. Returns a function that maps a list length to
 * a half-open index range. Replies with an error and returns undefined if they are malformed.
 */
function parseRange(client: Client): ((count: number) => readonly [number, number]) | undefined {
  const [first, last] = [parseInteger(client.arg(2)), parseInteger(client.arg(3))]
  if (first === undefined || last === undefined) {
    client.reply.error(NO_INTEGER)
    return undefined
  }
  return (count) => {
    const start = Math.min(count, Math.max(0, resolveIndex(first, count)))
    const end = Math.min(count, resolveIndex(last, count) + 1)
    return [start, Math.max(start, end)]
  }
}

function lrange(client: Client): undefined {
  const range = parseRange(client)
  if (range === undefined) return
  withList(client, (list) => {
    const [start, end] = range(list.count)
    client.reply.array(end - start)
    for (let index = start; index < end; index++) client.reply.bulkOrNull(list.at(index))
  })
}

function ltrim(client: Client): undefined {
  const range = parseRange(client)
  if (range === undefined) return
  withList(client, (list) => {
    const [start, end] = range(list.count)
    for (let remaining = list.count - end; remaining > 0; remaining--) list.remove(list.count - 1)
    for (let remaining = start; remaining > 0; remaining--) list.remove(0)
    client.reply.raw(OK)
  })
}

function lset(client: Client): undefined {
  const redisIndex = parseInteger(client.arg(2))
  if (redisIndex === undefined) return client.reply.error(NO_INTEGER)
  const items = client.collectionForWrite(client.arg(1), LIST)
  if (items === undefined) return
  const list = new List(items)
  const index = resolveIndex(redisIndex, list.count)
  if (list.count === 0) return client.reply.error(NO_KEY)
  if (list.at(index) === undefined) return client.reply.error('ERR index out of range')
  list.set(index, client.arg(3))
  client.reply.raw(OK)
}

/** Returns the index of `element`, searching from `start` in the direction of `step`, or -1. */
function find(list: List, element: Span, start = 0, step: 1 | -1 = 1): number {
  for (let index = start; index >= 0 && index < list.count; index += step) {
    if (areSame(spanOf(list.at(index) as Uint8Array), element)) return index
  }
  return -1
}

function linsert(client: Client): undefined {
  const side = decodeLatin1(client.arg(2)).toLowerCase()
  if (side !== 'before' && side !== 'after') return client.reply.error(SYNTAX)
  const items = client.collectionForWrite(client.arg(1), LIST)
  if (items === undefined) return
  const list = new List(items)
  if (list.count === 0) return client.reply.integer(0)
  const index = find(list, client.arg(3))
  if (index < 0) return client.reply.integer(-1)
  list.insert(side === 'before' ? index : index + 1, client.arg(4))
  client.reply.integer(list.count)
}

function lrem(client: Client): undefined {
  const count = parseInteger(client.arg(2))
  if (count === undefined) return client.reply.error(NO_INTEGER)
  withList(client, (list) => {
    // A count of 0 removes all matches, and a negative count searches from the tail.
    const limit = count === 0 ? list.count : Math.abs(Number(count))
    const step = count < 0 ? -1 : 1
    let removed = 0
    let index = step === 1 ? 0 : list.count - 1
    while (removed < limit) {
      index = find(list, client.arg(3), index, step)
      if (index < 0) break
      list.remove(index)
      removed++
      // When searching forwards, the next element has already moved to `index`.
      if (step === -1) index--
    }
    client.reply.integer(removed)
  })
}

/** RANK, COUNT and MAXLEN. A `count` or `maxLength` of 0 means no limit. */
type LposOptions = { rank: number; count?: number; maxLength: number }

/** Parses the options of LPOS. Returns them or an error. */
function parseLposOptions(client: Client): LposOptions | string {
  const options: LposOptions = { rank: 1, maxLength: 0 }
  for (let at = 3; at < client.count; at += 2) {
    const name = decodeLatin1(client.arg(at)).toLowerCase()
    if (at + 1 === client.count) return SYNTAX
    const value = parseInteger(client.arg(at + 1))
    if (value === undefined) return NO_INTEGER
    if (name === 'rank') {
      if (value === 0) {
        return "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to start from the end of the list"
      }
      if (value === INT64_MIN) return 'ERR value is out of range'
      options.rank = Number(value)
    } else if (name === 'count') {
      if (value < 0) return "ERR COUNT can't be negative"
      options.count = Number(value)
    } else if (name === 'maxlen') {
      if (value < 0) return "ERR MAXLEN can't be negative"
      options.maxLength = Number(value)
    } else return SYNTAX
  }
  return options
}

function lpos(client: Client): undefined {
  const options = parseLposOptions(client)
  if (typeof options === 'string') return client.reply.error(options)
  withList(client, (list) => {
    const indexes = findMatches(list, client.arg(2), options)
    if (options.count === undefined) {
      const [index] = indexes
      return index === undefined ? client.reply.null() : client.reply.integer(index)
    }
    client.reply.array(indexes.length)
    for (const index of indexes) client.reply.integer(index)
  })
}

/** Returns the indexes of `element` that the options of LPOS select. */
function findMatches(
  list: List,
  element: Span,
  { rank, count = 1, maxLength }: LposOptions,
): readonly number[] {
  const step = rank < 0 ? -1 : 1
  const start = step === 1 ? 0 : list.count - 1
  const isWithinMaxLength = (index: number) =>
    maxLength === 0 || Math.abs(index - start) < maxLength
  const matchesMax = count === 0 ? list.count : count
  const indexes: number[] = []
  let matchesToSkip = Math.abs(rank) - 1
  let index = find(list, element, start, step)
  while (index >= 0 && isWithinMaxLength(index)) {
    if (matchesToSkip > 0) matchesToSkip--
    else indexes.push(index)
    if (indexes.length === matchesMax) break
    index = find(list, element, index + step, step)
  }
  return indexes
}
