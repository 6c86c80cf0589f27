import type { Span } from '../../engine.ts'
import { type Commands, KEY } from '../command.ts'
import { NO_INTEGER, SYNTAX } from '../errors.ts'
import { decodeLatin1, parseInteger } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { SORTED_SET } from '../values.ts'
import { type Finder, type Measure, memberAt, parseRange, reversed } from './range.ts'
import { replyMembers, storeMembers } from './scored-members.ts'
import { type Scored, SortedSet } from './sorted-set.ts'

/** Commands that read, count or remove a range of members by rank, score or name. */
export const SORTED_SET_RANGE_COMMANDS: Commands = {
  zrange: { arity: -4, keys: KEY, run: (client) => replyRange(client, {}) },
  zrevrange: {
    arity: -4,
    keys: KEY,
    run: (client) => replyRange(client, { measure: 'rank', isReversed: true }),
  },
  zrangebyscore: {
    arity: -4,
    keys: KEY,
    run: (client) => replyRange(client, { measure: 'score', isReversed: false }),
  },
  zrevrangebyscore: {
    arity: -4,
    keys: KEY,
    run: (client) => replyRange(client, { measure: 'score', isReversed: true }),
  },
  zrangebylex: {
    arity: -4,
    keys: KEY,
    run: (client) => replyRange(client, { measure: 'name', isReversed: false }),
  },
  zrevrangebylex: {
    arity: -4,
    keys: KEY,
    run: (client) => replyRange(client, { measure: 'name', isReversed: true }),
  },
  zrangestore: { arity: -5, keys: [1, 2, 1], isWrite: true, run: storeRange },
  zcount: { arity: 4, keys: KEY, run: (client) => count(client, 'score') },
  zlexcount: { arity: 4, keys: KEY, run: (client) => count(client, 'name') },
  zremrangebyrank: { arity: 4, keys: KEY, isWrite: true, run: (client) => remove(client, 'rank') },
  zremrangebyscore: {
    arity: 4,
    keys: KEY,
    isWrite: true,
    run: (client) => remove(client, 'score'),
  },
  zremrangebylex: { arity: 4, keys: KEY, isWrite: true, run: (client) => remove(client, 'name') },
}

/** The options that a command's name implies. ZRANGE takes them as arguments instead. */
type ImpliedOptions = { readonly measure?: Measure; readonly isReversed?: boolean }

type Query = {
  readonly find: Finder
  readonly isReversed: boolean
  readonly hasScores: boolean
  /** LIMIT: the number of members to skip, and the number to return, or all if negative. */
  readonly limit: readonly [offset: number, count: number]
}

function replyRange(client: Client, implied: ImpliedOptions): undefined {
  const query = parseQuery(client, 2, implied)
  if (typeof query === 'string') return client.reply.error(query)
  const items = client.collection(client.arg(1), SORTED_SET)
  if (items === undefined) return
  const members = selectMembers(new SortedSet(items), query)
  replyMembers(client.reply, members, { hasScores: query.hasScores })
}

function storeRange(client: Client): undefined {
  const query = parseQuery(client, 3, {})
  if (typeof query === 'string') return client.reply.error(query)
  if (query.hasScores) return client.reply.error(SYNTAX)
  const items = client.collection(client.arg(2), SORTED_SET)
  if (items === undefined) return
  storeMembers(client, client.arg(1), selectMembers(new SortedSet(items), query))
}

/**
 * Parses the two bounds from argument `first` on, and the options after them. Returns the query or
 * an error.
 */
function parseQuery(client: Client, first: number, implied: ImpliedOptions): Query | string {
  let { measure, isReversed } = implied
  let hasScores = false
  let limit: readonly [Span, Span] | undefined
  for (let at = first + 2; at < client.count; at++) {
    const option = decodeLatin1(client.arg(at)).toLowerCase()
    if (option === 'withscores') hasScores = true
    else if (option === 'limit' && at + 2 < client.count) {
      limit = [client.arg(at + 1), client.arg(at + 2)]
      at += 2
    } else if (option === 'rev' && implied.isReversed === undefined) isReversed = true
    else if (option === 'byscore' && measure === undefined) measure = 'score'
    else if (option === 'bylex' && measure === undefined) measure = 'name'
    else return SYNTAX
  }
  measure ??= 'rank'
  const [offset, maxCount] = limit?.map(parseInteger) ?? [0, -1]
  if (offset === undefined || maxCount === undefined) return NO_INTEGER
  if (limit !== undefined && measure === 'rank') {
    return `${SYNTAX}, LIMIT is only supported in combination with either BYSCORE or BYLEX`
  }
  if (hasScores && measure === 'name') {
    return `${SYNTAX}, WITHSCORES not supported in combination with BYLEX`
  }
  isReversed ??= false
  const [from, to] = [client.arg(first), client.arg(first + 1)]
  const find = isReversed ? parseReversedRange(measure, from, to) : parseRange(measure, from, to)
  if (typeof find === 'string') return find
  return { find, isReversed, hasScores, limit: [Number(offset), Number(maxCount)] }
}

/**
 * Parses the bounds of a reversed range. Ranks count from the highest member, and scores and names
 * are given with the high bound first. Returns their finder or an error.
 */
function parseReversedRange(measure: Measure, from: Span, to: Span): Finder | string {
  if (measure !== 'rank') return parseRange(measure, to, from)
  const find = parseRange(measure, from, to)
  return typeof find === 'string' ? find : reversed(find)
}

function selectMembers(set: SortedSet, { find, isReversed, limit }: Query): readonly Scored[] {
  const range = find(set)
  const [offset, maxCount] = limit
  const remaining = offset < 0 ? 0 : Math.max(0, range.end - range.start - offset)
  const count = maxCount < 0 ? remaining : Math.min(remaining, maxCount)
  const members: Scored[] = []
  for (let at = offset; at < offset + count; at++) {
    const index = isReversed ? range.end - 1 - at : range.start + at
    const member = memberAt(set, index, range)
    if (member !== undefined) members.push(member)
  }
  return members
}

function count(client: Client, measure: Measure): undefined {
  const find = parseRange(measure, client.arg(2), client.arg(3))
  if (typeof find === 'string') return client.reply.error(find)
  const items = client.collection(client.arg(1), SORTED_SET)
  if (items === undefined) return
  const { start, end } = find(new SortedSet(items))
  client.reply.integer(end - start)
}

function remove(client: Client, measure: Measure): undefined {
  const find = parseRange(measure, client.arg(2), client.arg(3))
  if (typeof find === 'string') return client.reply.error(find)
  const items = client.collection(client.arg(1), SORTED_SET)
  if (items === undefined) return
  const set = new SortedSet(items)
  const range = find(set)
  for (let remaining = range.end - range.start; remaining > 0; remaining--) {
    const member = memberAt(set, range.start, range)
    if (member !== undefined) set.delete(member.member)
  }
  client.reply.integer(range.end - range.start)
}
