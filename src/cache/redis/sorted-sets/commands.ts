import { scanItems } from '../collections/item-scan.ts'
import { replyRandom } from '../collections/random-items.ts'
import type { Commands } from '../command.ts'
import { SYNTAX } from '../errors.ts'
import { decimalIn, doubleText, textOf } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { SORTED_SET } from '../values.ts'
import { SORTED_SET_COMBINATION_COMMANDS } from './combination-commands.ts'
import { GEO_COMMANDS } from './geo-commands.ts'
import { SORTED_SET_POP_COMMANDS } from './pop-commands.ts'
import { SORTED_SET_RANGE_COMMANDS } from './range-commands.ts'
import { addMembers, replyMember } from './scored-members.ts'
import { type Scored, SortedSet } from './sorted-set.ts'

const KEY = [1, 1, 1] as const

/** For members of sorted sets by their names; others are in tables of their own. */
export const SORTED_SET_COMMANDS: Commands = {
  zadd: { arity: -4, keys: KEY, isWrite: true, run: zadd },
  zincrby: {
    arity: 4,
    keys: KEY,
    isWrite: true,
    run: (client) => update(client, 2, new Set(['incr'])),
  },
  zrem: {
    arity: -3,
    keys: KEY,
    isWrite: true,
    run: (client) =>
      read(client, (set) => {
        let count = 0
        for (let at = 2; at < client.count; at++) if (set.delete(client.arg(at))) count++
        client.reply.integer(count)
      }),
  },
  zscore: {
    arity: 3,
    keys: KEY,
    run: (client) => read(client, (set) => client.reply.doubleOrNull(set.scoreOf(client.arg(2)))),
  },
  zmscore: {
    arity: -3,
    keys: KEY,
    run: (client) =>
      read(client, (set) => {
        client.reply.array(client.count - 2)
        for (let at = 2; at < client.count; at++) {
          client.reply.doubleOrNull(set.scoreOf(client.arg(at)))
        }
      }),
  },
  zcard: { arity: 2, keys: KEY, run: (it) => read(it, (set) => it.reply.integer(set.count)) },
  zrank: { arity: -3, keys: KEY, run: (client) => rank(client, false) },
  zrevrank: { arity: -3, keys: KEY, run: (client) => rank(client, true) },
  zrandmember: { arity: -2, keys: KEY, run: randomMembers },
  zscan: { arity: -3, keys: KEY, run: zscan },
  ...SORTED_SET_RANGE_COMMANDS,
  ...SORTED_SET_POP_COMMANDS,
  ...SORTED_SET_COMBINATION_COMMANDS,
  ...GEO_COMMANDS,
}

function read(client: Client, answer: (set: SortedSet) => undefined): undefined {
  const items = client.collection(client.arg(1), SORTED_SET)
  if (items !== undefined) answer(new SortedSet(items))
}

function zadd(client: Client): undefined {
  const options = new Set<string>()
  let first = 2
  for (; first < client.count; first++) {
    const option = textOf(client.arg(first)).toLowerCase()
    if (!ADD_OPTIONS.has(option)) break
    options.add(option)
  }
  const { reply, count } = client
  if (first === count || (count - first) % 2 === 1) return reply.error(SYNTAX)
  const [isNew, isOld] = [options.has('nx'), options.has('xx')]
  if (isNew && isOld) {
    return reply.error('ERR XX and NX options at the same time are not compatible')
  }
  if ([isNew, options.has('gt'), options.has('lt')].filter((it) => it).length > 1) {
    return reply.error('ERR GT, LT, and/or NX options at the same time are not compatible')
  }
  if (options.has('incr') && count - first > 2) {
    return reply.error('ERR INCR option supports a single increment-element pair')
  }
  update(client, first, options)
}

const ADD_OPTIONS = new Set(['nx', 'xx', 'gt', 'lt', 'ch', 'incr'])

/** Gives members scores: the request's arguments from `first` on, in pairs. */
function update(client: Client, first: number, options: ReadonlySet<string>): undefined {
  const members: Scored[] = []
  for (let at = first; at < client.count; at += 2) {
    const score = decimalIn(client.arg(at))
    if (score === undefined) return client.reply.error('ERR value is not a valid float')
    members.push({ member: client.arg(at + 1), score })
  }
  addMembers(client, members, options)
}

function rank(client: Client, isReversed: boolean): undefined {
  const { reply, count } = client
  const hasScore = count > 3
  if (count > 4 || (hasScore && textOf(client.arg(3)).toLowerCase() !== 'withscore')) {
    return reply.error(SYNTAX)
  }
  read(client, (set) => {
    const place = set.rankOf(client.arg(2))
    if (place === undefined) return hasScore ? reply.nullArray() : reply.null()
    if (hasScore) reply.array(2)
    reply.integer(isReversed ? set.count - 1 - place : place)
    if (hasScore) client.reply.doubleOrNull(set.scoreOf(client.arg(2)))
  })
}

function randomMembers(client: Client): undefined {
  const { reply, count } = client
  const hasScores = count > 3
  if (count > 4 || (hasScores && textOf(client.arg(3)).toLowerCase() !== 'withscores')) {
    return reply.error(SYNTAX)
  }
  const hasPairs = hasScores && reply.version === 3
  read(client, (set) =>
    replyRandom(client, {
      count: set.count,
      width: hasScores && !hasPairs ? 2 : 1,
      send: (place) => {
        const found = set.at(place)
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
  scanItems(client, items, {
    // In the order of names, so that a member is not missed when its score changes.
    start: 0,
    end: new SortedSet(items).count,
    width: 2,
    nameOf: (item) => item.subarray(1),
    send: (item, place) => {
      client.reply.span({ bytes: item, start: 1, end: item.length })
      client.reply.text(doubleText(new SortedSet(items).namedAt(place)?.score ?? 0))
    },
  })
}
