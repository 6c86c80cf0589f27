import { type Span, spanOf } from '../../engine.ts'
import { type End, List } from '../collections/list.ts'
import type { Commands } from '../command.ts'
import { NO_INTEGER, NO_KEY, SYNTAX } from '../errors.ts'
import { integerIn, textOf } from '../protocol/number.ts'
import { OK } from '../protocol/reply.ts'
import type { Client } from '../server/client.ts'
import { areSame, LIST } from '../values.ts'
import { MOVING_COMMANDS, popSome } from './list-move.ts'

const KEY = [1, 1, 1] as const

export const LIST_COMMANDS: Commands = {
  lpush: { arity: -3, keys: KEY, isWrite: true, run: (client) => push(client, 'left') },
  rpush: { arity: -3, keys: KEY, isWrite: true, run: (client) => push(client, 'right') },
  lpushx: { arity: -3, keys: KEY, isWrite: true, run: (it) => pushToExisting(it, 'left') },
  rpushx: { arity: -3, keys: KEY, isWrite: true, run: (it) => pushToExisting(it, 'right') },
  lpop: { arity: -2, keys: KEY, isWrite: true, run: (client) => pop(client, 'left') },
  rpop: { arity: -2, keys: KEY, isWrite: true, run: (client) => pop(client, 'right') },
  llen: { arity: 2, keys: KEY, run: (it) => read(it, (list) => it.reply.integer(list.count)) },
  lindex: { arity: 3, keys: KEY, run: lindex },
  lrange: { arity: 4, keys: KEY, run: lrange },
  lset: { arity: 4, keys: KEY, isWrite: true, run: lset },
  linsert: { arity: 5, keys: KEY, isWrite: true, run: linsert },
  lrem: { arity: 4, keys: KEY, isWrite: true, run: lrem },
  ltrim: { arity: 4, keys: KEY, isWrite: true, run: ltrim },
  lpos: { arity: -3, keys: KEY, run: lpos },
  ...MOVING_COMMANDS,
}

function read(client: Client, answer: (list: List) => undefined): undefined {
  const items = client.collection(client.arg(1), LIST)
  if (items !== undefined) answer(new List(items))
}

function push(client: Client, end: End): undefined {
  const items = client.growing(client.arg(1), LIST)
  if (items === undefined) return
  const list = new List(items)
  for (let at = 2; at < client.count; at++) list.push(end, client.arg(at))
  client.reply.integer(list.count)
}

function pushToExisting(client: Client, end: End): undefined {
  if (client.cache.engine.peek(client.arg(1)) === 0) client.reply.integer(0)
  else push(client, end)
}

function pop(client: Client, end: End): undefined {
  if (client.count > 3) {
    const name = textOf(client.arg(0)).toLowerCase()
    return client.reply.error(`ERR wrong number of arguments for '${name}' command`)
  }
  const wanted = client.count === 3 ? integerIn(client.arg(2)) : 1
  if (wanted === undefined || wanted < 0) {
    return client.reply.error('ERR value is out of range, must be positive')
  }
  read(client, (list) => {
    if (client.count === 2) return client.reply.bulkOrNull(list.pop(end))
    if (list.count === 0) return client.reply.nullArray()
    popSome(client, list, end, Number(wanted))
  })
}

/** Counted from the end when it is negative. */
function placeOf(given: number | bigint, count: number): number {
  return Number(given) < 0 ? Number(given) + count : Number(given)
}

function lindex(client: Client): undefined {
  const given = integerIn(client.arg(2))
  if (given === undefined) return client.reply.error(NO_INTEGER)
  read(client, (list) => client.reply.bulkOrNull(list.at(placeOf(given, list.count))))
}

/** The elements between two places, both included. Undefined, and answered, when these are none. */
function rangeIn(client: Client): ((count: number) => readonly [number, number]) | undefined {
  const [first, last] = [integerIn(client.arg(2)), integerIn(client.arg(3))]
  if (first === undefined || last === undefined) {
    client.reply.error(NO_INTEGER)
    return undefined
  }
  return (count) => {
    const start = Math.min(count, Math.max(0, placeOf(first, count)))
    return [start, Math.max(start, Math.min(count, placeOf(last, count) + 1))]
  }
}

function lrange(client: Client): undefined {
  const range = rangeIn(client)
  if (range === undefined) return
  read(client, (list) => {
    const [start, end] = range(list.count)
    client.reply.array(end - start)
    for (let place = start; place < end; place++) client.reply.bulkOrNull(list.at(place))
  })
}

function ltrim(client: Client): undefined {
  const range = rangeIn(client)
  if (range === undefined) return
  read(client, (list) => {
    const [start, end] = range(list.count)
    for (let left = list.count - end; left > 0; left--) list.remove(list.count - 1)
    for (let left = start; left > 0; left--) list.remove(0)
    client.reply.ready(OK)
  })
}

function lset(client: Client): undefined {
  const given = integerIn(client.arg(2))
  if (given === undefined) return client.reply.error(NO_INTEGER)
  const items = client.growing(client.arg(1), LIST)
  if (items === undefined) return
  const list = new List(items)
  const place = placeOf(given, list.count)
  if (list.count === 0) return client.reply.error(NO_KEY)
  if (list.at(place) === undefined) return client.reply.error('ERR index out of range')
  list.set(place, client.arg(3))
  client.reply.ready(OK)
}

/** The place of an element from `start` on, in steps of 1 or -1; -1 without one. */
function find(list: List, element: Span, start = 0, step: 1 | -1 = 1): number {
  for (let place = start; place >= 0 && place < list.count; place += step) {
    if (areSame(spanOf(list.at(place) as Uint8Array), element)) return place
  }
  return -1
}

function linsert(client: Client): undefined {
  const side = textOf(client.arg(2)).toLowerCase()
  if (side !== 'before' && side !== 'after') return client.reply.error(SYNTAX)
  const items = client.growing(client.arg(1), LIST)
  if (items === undefined) return
  const list = new List(items)
  if (list.count === 0) return client.reply.integer(0)
  const place = find(list, client.arg(3))
  if (place < 0) return client.reply.integer(-1)
  list.insert(side === 'before' ? place : place + 1, client.arg(4))
  client.reply.integer(list.count)
}

function lrem(client: Client): undefined {
  const given = integerIn(client.arg(2))
  if (given === undefined) return client.reply.error(NO_INTEGER)
  read(client, (list) => {
    const most = given === 0 ? list.count : Math.abs(Number(given))
    const step = given < 0 ? -1 : 1
    let removed = 0
    let place = step === 1 ? 0 : list.count - 1
    while (removed < most) {
      place = find(list, client.arg(3), place, step)
      if (place < 0) break
      list.remove(place)
      removed++
      if (step === -1) place--
    }
    client.reply.integer(removed)
  })
}

/** The options of LPOS, or why they are none. */
function positionOptions(client: Client): { rank: number; count?: number; most: number } | string {
  const options: { rank: number; count?: number; most: number } = { rank: 1, most: 0 }
  for (let at = 3; at < client.count; at += 2) {
    const name = textOf(client.arg(at)).toLowerCase()
    if (at + 1 === client.count) return SYNTAX
    const value = integerIn(client.arg(at + 1))
    if (value === undefined) return NO_INTEGER
    if (name === 'rank') {
      if (value === 0) {
        return "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to start from the end of the list"
      }
      if (value === -(2n ** 63n)) return 'ERR value is out of range'
      options.rank = Number(value)
    } else if (name === 'count') {
      if (value < 0) return "ERR COUNT can't be negative"
      options.count = Number(value)
    } else if (name === 'maxlen') {
      if (value < 0) return "ERR MAXLEN can't be negative"
      options.most = Number(value)
    } else return SYNTAX
  }
  return options
}

function lpos(client: Client): undefined {
  const options = positionOptions(client)
  if (typeof options === 'string') return client.reply.error(options)
  const { rank, count, most } = options
  read(client, (list) => {
    const step = rank < 0 ? -1 : 1
    const start = step === 1 ? 0 : list.count - 1
    const isWithin = (place: number) => most === 0 || Math.abs(place - start) < most
    const found: number[] = []
    let skipped = Math.abs(rank) - 1
    let place = find(list, client.arg(2), start, step)
    while (place >= 0 && isWithin(place) && found.length < (count || list.count)) {
      if (skipped > 0) skipped--
      else found.push(place)
      if (count === undefined && found.length === 1) break
      place = find(list, client.arg(2), place + step, step)
    }
    if (count !== undefined) {
      client.reply.array(found.length)
      for (const each of found) client.reply.integer(each)
    } else if (found[0] === undefined) client.reply.null()
    else client.reply.integer(found[0])
  })
}
