import { scanItems } from '../collections/item-scan.ts'
import { replyRandom } from '../collections/random-items.ts'
import { type Commands, KEY } from '../command.ts'
import { SYNTAX } from '../errors.ts'
import { decodeLatin1, doubleText, parseDecimal } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { SORTED_SET } from '../values.ts'
import { SORTED_SET_COMBINATION_COMMANDS } from './combination-commands.ts'
import { GEO_COMMANDS } from './geo-commands.ts'
import { SORTED_SET_POP_COMMANDS } from './pop-commands.ts'
import { SORTED_SET_RANGE_COMMANDS } from './range-commands.ts'
import { addMembers, replyMember } from './scored-members.ts'
import { type Scored, SortedSet } from './sorted-set.ts'

/** All sorted set commands. The commands that address members by name are defined here. */
export const SORTED_SET_COMMANDS: Commands = {
  zadd: { arity: -4, keys: KEY, isWrite: true, run: zadd },
  zincrby: {
    arity: 4,
    keys: KEY,
    isWrite: true,
    run: (client) => addPairs(client, 2, new Set(['incr'])),
  },
  zrem: {
    arity: -3,
    keys: KEY,
    isWrite: true,
    run: (client) =>
      withSortedSet(client, (set) => {
        let count = 0
        for (let at = 2; at < client.count; at++) if (set.delete(client.arg(at))) count++
        client.reply.integer(count)
      }),
  },
  zscore: {
    arity: 3,
    keys: KEY,
    run: (client) =>
      withSortedSet(client, (set) => client.reply.doubleOrNull(set.scoreOf(client.arg(2)))),
  },
  zmscore: {
    arity: -3,
    keys: KEY,
    run: (client) =>
      withSortedSet(client, (set) => {
        client.reply.array(client.count - 2)
        for (let at = 2; at < client.count; at++) {
          client.reply.doubleOrNull(set.scoreOf(client.arg(at)))
        }
      }),
  },
  zcard: {
    arity: 2,
    keys: KEY,
    run: (client) => withSortedSet(client, (set) => client.reply.integer(set.count)),
  },
  zrank: { arity: -3, keys: KEY, run: (client) => replyRank(client, 'ascending') },
  zrevrank: { arity: -3, keys: KEY, run: (client) => replyRank(client, 'descending') },
  zrandmember: { arity: -2, keys: KEY, run: zrandmember },
  zscan: { arity: -3, keys: KEY, run: zscan },
  ...SORTED_SET_RANGE_COMMANDS,
  ...SORTED_SET_POP_COMMANDS,
  ...SORTED_SET_COMBINATION_COMMANDS,
  ...GEO_COMMANDS,
}

function withSortedSet(client: Client, handle: (set: SortedSet) => undefined): undefined {
  const items = client.collection(client.arg(1), SORTED_SET)
  if (items !== undefined) handle(new SortedSet(items))
}

function zadd(client: Client): undefined {
  const options = new Set<string>()
  let first = 2
  for (; first < client.count; first++) {
    const option = decodeLatin1(client.arg(first)).toLowerCase()
    if (!ADD_OPTIONS.has(option)) break
    options.add(option)
  }
  const { reply, count } = client
  const pairCount = (count - first) / 2
  if (pairCount === 0 || !Number.isInteger(pairCount)) return reply.error(SYNTAX)
  const [hasNx, hasXx] = [options.has('nx'), options.has('xx')]
  if (hasNx && hasXx) {
    return reply.error('ERR XX and NX options at the same time are not compatible')
  }
  if ([hasNx, options.has('gt'), options.has('lt')].filter(Boolean).length > 1) {
    return reply.error('ERR GT, LT, and/or NX options at the same time are not compatible')
  }
  if (options.has('incr') && pairCount > 1) {
    return reply.error('ERR INCR option supports a single increment-element pair')
  }
  addPairs(client, first, options)
}

const ADD_OPTIONS = new Set(['nx', 'xx', 'gt', 'lt', 'ch', 'incr'])

/** Parses the score and member pairs from argument `first` on, and adds them to the set. */
function addPairs(client: Client, first: number, options: ReadonlySet<string>): undefined {
  const members: Scored[] = []
  for (let at = first; at < client.count; at += 2) {
    const score = parseDecimal(client.arg(at))
    if (score === undefined) return client.reply.error('ERR value is not a valid float')
    members.push({ member: client.arg(at + 1), score })
  }
  addMembers(client, members, options)
}

function replyRank(client: Client, order: 'ascending' | 'descending'): undefined {
  const { reply, count } = client
  const hasScore = count > 3
  if (count > 4 || (hasScore && decodeLatin1(client.arg(3)).toLowerCase() !== 'withscore')) {
    return reply.error(SYNTAX)
  }
  withSortedSet(client, (set) => {
    const index = set.rankOf(client.arg(2))
    if (index === undefined) return hasScore ? reply.nullArray() : reply.null()
    if (hasScore) reply.array(2)
    reply.integer(order === 'descending' ? set.count - 1 - index : index)
    if (hasScore) client.reply.doubleOrNull(set.scoreOf(client.arg(2)))
  })
}

function zrandmember(client: Client): undefined {
  const { reply, count } = client
  const hasScores = count > 3
  if (count > 4 || (hasScores && decodeLatin1(client.arg(3)).toLowerCase() !== 'withscores')) {
    return reply.error(SYNTAX)
  }
  const hasPairs = hasScores && reply.version === 3
  withSortedSet(client, (set) =>
    replyRandom(client, {
      count: set.count,
      width: hasScores && !hasPairs ? 2 : 1,
      send: (index) => {
        const found = set.at(index)
        if (found === undefined) return
        if (hasPairs) reply.array(2)
        if (hasScores) replyMember(reply, found)
        else reply.span(found.member)
      },
    }),
  )
}

function zscan(client: Client): undefined {
  const items = client.collection(client.arg(1), SORTED_SET)
  if (items === undefined) return
  const set = new SortedSet(items)
  scanItems(client, items, {
    // Scan in name order, so that a member is not missed when its score changes.
    start: 0,
    end: set.count,
    width: 2,
    // An item's key is a prefix byte followed by the member.
    nameOf: (item) => item.subarray(1),
    send: (item, index) => {
      client.reply.span({ bytes: item, start: 1, end: item.length })
      const score = set.namedAt(index)?.score ?? 0
      client.reply.text(doubleText(score))
    },
  })
}
