import { type Span, spanOf } from '../../engine.ts'
import { type Collection, EMPTY } from '../collections/collection.ts'
import { scanItems } from '../collections/item-scan.ts'
import { randomIndexes } from '../collections/random-indexes.ts'
import { replyRandom } from '../collections/random-items.ts'
import {
  type Combination,
  difference,
  intersection,
  membersOf,
  union,
} from '../collections/set-algebra.ts'
import { type Commands, KEY, KEYS } from '../command.ts'
import { NO_INTEGER, SYNTAX } from '../errors.ts'
import { decodeLatin1, parseInteger } from '../protocol/number.ts'
import { replaceCollection } from '../replacement.ts'
import type { Client } from '../server/client.ts'
import { SET } from '../values.ts'

/** Set commands. A set is a collection with one empty-valued item per member. */
export const SET_COMMANDS: Commands = {
  sadd: { arity: -3, keys: KEY, isWrite: true, run: sadd },
  srem: {
    arity: -3,
    keys: KEY,
    isWrite: true,
    run: (client) =>
      withSet(client, (set) => {
        let count = 0
        for (let at = 2; at < client.count; at++) if (set.delete(client.arg(at))) count++
        client.reply.integer(count)
      }),
  },
  sismember: {
    arity: 3,
    keys: KEY,
    run: (client) => withSet(client, (set) => client.reply.zeroOrOne(set.has(client.arg(2)))),
  },
  smismember: {
    arity: -3,
    keys: KEY,
    run: (client) =>
      withSet(client, (set) => {
        client.reply.array(client.count - 2)
        for (let at = 2; at < client.count; at++) client.reply.zeroOrOne(set.has(client.arg(at)))
      }),
  },
  scard: {
    arity: 2,
    keys: KEY,
    run: (client) => withSet(client, (set) => client.reply.integer(set.count)),
  },
  smembers: {
    arity: 2,
    keys: KEY,
    run: (client) =>
      withSet(client, (set) => {
        client.reply.set(set.count)
        for (const member of membersOf(set)) client.reply.bulk(member)
      }),
  },
  spop: { arity: -2, keys: KEY, isWrite: true, run: spop },
  srandmember: { arity: -2, keys: KEY, run: srandmember },
  smove: { arity: 4, keys: [1, 2, 1], isWrite: true, run: smove },
  sscan: {
    arity: -3,
    keys: KEY,
    run: (client) =>
      withSet(client, (set) =>
        scanItems(client, set, {
          start: 0,
          end: set.count,
          width: 1,
          nameOf: (member) => member,
          send: (member) => client.reply.bulk(member),
        }),
      ),
  },
  sinter: { arity: -2, keys: KEYS, run: (client) => replyCombined(client, intersection) },
  sunion: { arity: -2, keys: KEYS, run: (client) => replyCombined(client, union) },
  sdiff: { arity: -2, keys: KEYS, run: (client) => replyCombined(client, difference) },
  sinterstore: {
    arity: -3,
    keys: KEYS,
    isWrite: true,
    run: (client) => storeCombined(client, intersection),
  },
  sunionstore: {
    arity: -3,
    keys: KEYS,
    isWrite: true,
    run: (client) => storeCombined(client, union),
  },
  sdiffstore: {
    arity: -3,
    keys: KEYS,
    isWrite: true,
    run: (client) => storeCombined(client, difference),
  },
  // The key range depends on the `numkeys` argument.
  sintercard: { arity: -3, keys: [0, 0, 0], run: sintercard },
}

function withSet(client: Client, handle: (set: Collection) => undefined): undefined {
  const set = client.collection(client.arg(1), SET)
  if (set !== undefined) handle(set)
}

function sadd(client: Client): undefined {
  const set = client.collectionForWrite(client.arg(1), SET)
  if (set === undefined) return
  const countBefore = set.count
  for (let at = 2; at < client.count; at++) add(set, client.arg(at))
  client.reply.integer(Math.max(0, set.count - countBefore))
}

/** Adds a member. An existing member is skipped, so that the set's watchers are not notified. */
function add(set: Collection, member: Span): void {
  if (!set.has(member)) set.set(member, EMPTY)
}

function spop(client: Client): undefined {
  const { reply, service } = client
  if (client.count > 3) return reply.error(SYNTAX)
  const maxCount = client.count === 2 ? 1 : parseInteger(client.arg(2))
  if (maxCount === undefined) return reply.error(NO_INTEGER)
  if (maxCount < 0) return reply.error('ERR value is out of range, must be positive')
  withSet(client, (set) => {
    if (client.count === 2 && set.count === 0) return reply.null()
    const indexes = randomIndexes(set.count, Number(maxCount), service.random)
    const members = indexes.flatMap((index) => set.keyAt(index) ?? [])
    if (client.count === 3) reply.set(members.length)
    for (const member of members) {
      reply.bulk(member)
      set.delete(spanOf(member))
    }
  })
}

function srandmember(client: Client): undefined {
  if (client.count > 3) return client.reply.error(SYNTAX)
  withSet(client, (set) => {
    const member = (index: number) => set.keyAt(index) ?? EMPTY.bytes
    replyRandom(client, {
      count: set.count,
      width: 1,
      send: (index) => client.reply.bulk(member(index)),
    })
  })
}

function smove(client: Client): undefined {
  const [key, targetKey, member] = [client.arg(1), client.arg(2), client.arg(3)]
  const from = client.collection(key, SET)
  if (from === undefined) return
  if (from.count === 0) return client.reply.zeroOrOne(false)
  const to = client.collectionForWrite(targetKey, SET, 1, member.end - member.start)
  if (to === undefined) return
  const isMember = from.has(member)
  if (isMember && decodeLatin1(key) !== decodeLatin1(targetKey)) {
    from.delete(member)
    add(to, member)
  }
  client.reply.zeroOrOne(isMember)
}

/**
 * Returns the sets whose keys are the arguments from `first` up to but excluding `end`. Replies
 * with an error and returns undefined if a key holds another type.
 */
function lookUpSets(client: Client, first: number, end: number): Collection[] | undefined {
  const sets: Collection[] = []
  for (let at = first; at < end; at++) {
    const set = client.collection(client.arg(at), SET)
    if (set === undefined) return undefined
    sets.push(set)
  }
  return sets
}

function replyCombined(client: Client, combine: Combination): undefined {
  const sets = lookUpSets(client, 1, client.count)
  if (sets === undefined) return
  const members = combine(sets)
  client.reply.set(members.length)
  for (const member of members) client.reply.bulk(member)
}

/** Combines the sets, and stores the result under the first key, replacing its value. */
function storeCombined(client: Client, combine: Combination): undefined {
  const sets = lookUpSets(client, 2, client.count)
  if (sets === undefined) return
  const members = combine(sets)
  const set = replaceCollection(client, client.arg(1), SET, members)
  if (set === undefined) return
  for (const member of members) set.set(spanOf(member), EMPTY)
  client.reply.integer(set.count)
}

function sintercard(client: Client): undefined {
  const { reply } = client
  const keyCount = parseInteger(client.arg(1))
  if (keyCount === undefined || keyCount < 1) {
    return reply.error('ERR numkeys should be greater than 0')
  }
  const end = 2 + Number(keyCount)
  if (end > client.count) {
    return reply.error("ERR Number of keys can't be greater than number of args")
  }
  let limit: number | bigint | undefined = 0
  for (let at = end; at < client.count; at += 2) {
    const isLimit = decodeLatin1(client.arg(at)).toLowerCase() === 'limit'
    if (!isLimit || at + 1 === client.count) return reply.error(SYNTAX)
    limit = parseInteger(client.arg(at + 1))
    if (limit === undefined || limit < 0) return reply.error("ERR LIMIT can't be negative")
  }
  const sets = lookUpSets(client, 2, end)
  if (sets === undefined) return
  // LIMIT 0 means no limit.
  const maxCount = limit === 0 ? undefined : Number(limit)
  reply.integer(intersection(sets, maxCount).length)
}
