import type { Span } from '../../engine.ts'
import type { Commands } from '../command.ts'
import { textOf } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { SORTED_SET } from '../values.ts'
import { type Found, membersIn } from './geo-area.ts'
import { positionIn, replyPosition } from './geo-argument.ts'
import { type Position, positionOf } from './geo-position.ts'
import {
  AREA_OPTIONS,
  OPTIONS,
  type Query,
  readOptions,
  readSize,
  STORING_AREA_OPTIONS,
  STORING_OPTIONS,
} from './geo-query.ts'
import { storeMembers } from './scored-members.ts'
import { SortedSet } from './sorted-set.ts'

const KEY = [1, 1, 1] as const

/** For places in a circle or rectangle. The older ones have the centre and radius first. */
export const GEO_SEARCH_COMMANDS: Commands = {
  geosearch: { arity: -7, keys: KEY, run: (client) => searchGiven(client, 1) },
  geosearchstore: {
    arity: -8,
    keys: [1, 2, 1],
    isWrite: true,
    run: (client) => searchGiven(client, 2),
  },
  georadius: { arity: -6, keys: KEY, isWrite: true, run: (it) => searchAround(it, 2, true) },
  georadius_ro: { arity: -6, keys: KEY, run: (it) => searchAround(it, 2, false) },
  georadiusbymember: {
    arity: -5,
    keys: KEY,
    isWrite: true,
    run: (it) => searchAround(it, 1, true),
  },
  georadiusbymember_ro: { arity: -5, keys: KEY, run: (it) => searchAround(it, 1, false) },
}

/** GEOSEARCH and GEOSEARCHSTORE, whose set is the argument with this place. */
function searchGiven(client: Client, place: 1 | 2): undefined {
  const { reply } = client
  const query: Query = { unitM: 1 }
  const options = place === 1 ? AREA_OPTIONS : STORING_AREA_OPTIONS
  const fault = readOptions(client, query, place + 1, options)
  if (fault !== undefined) return reply.error(fault)
  const name = textOf(client.arg(0)).toLowerCase()
  if (query.center === undefined) {
    return reply.error(`ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for ${name}`)
  }
  if (query.size === undefined) {
    return reply.error(`ERR exactly one of BYRADIUS and BYBOX can be specified for ${name}`)
  }
  if (place === 2) query.target = client.arg(1)
  search(client, client.arg(place), query)
}

/** GEORADIUS and its like, whose centre takes one or two arguments. */
function searchAround(client: Client, width: 1 | 2, mayStore: boolean): undefined {
  const { reply } = client
  const center = width === 1 ? client.arg(2) : positionIn(client.arg(2), client.arg(3))
  if (typeof center === 'string') return reply.error(center)
  const query: Query = { center, unitM: 1 }
  const fault =
    readSize(client, query, 2 + width, true) ??
    readOptions(client, query, 4 + width, mayStore ? STORING_OPTIONS : OPTIONS)
  if (fault !== undefined) return reply.error(fault)
  search(client, client.arg(1), query)
}

function search(client: Client, key: Span, query: Query): undefined {
  const { reply } = client
  const { target, hasDistance, hasCell, hasPosition, storesDistance, unitM } = query
  if (target !== undefined && (hasDistance || hasCell || hasPosition)) {
    return reply.error(
      'ERR storing the result is not compatible with WITHDIST, WITHHASH and WITHCOORD options',
    )
  }
  const items = client.collection(key, SORTED_SET)
  if (items === undefined) return
  const found = find(new SortedSet(items), query)
  if (found === undefined) return reply.error('ERR could not decode requested zset member')
  if (target === undefined) return send(client, found, query)
  const members = found.map(({ member, score, distanceM }) => ({
    member,
    score: storesDistance ? distanceM / unitM : score,
  }))
  storeMembers(client, target, members)
}

/** Undefined when the member in the centre is not there. */
function find(set: SortedSet, query: Query): readonly Found[] | undefined {
  const { size, isAny, count = Number.POSITIVE_INFINITY } = query
  const center = centerOf(set, query.center)
  if (center === undefined || size === undefined) return set.count === 0 ? [] : undefined
  const found: Found[] = []
  for (const member of membersIn(set, { center, ...size })) {
    found.push(member)
    if (isAny && found.length === count) break
  }
  // The first ones are the nearest, unless any will do.
  const order = query.order ?? (query.count === undefined || isAny ? undefined : 'asc')
  const sign = order === 'desc' ? -1 : 1
  if (order !== undefined) found.sort((a, b) => sign * (a.distanceM - b.distanceM))
  return found.slice(0, count)
}

function centerOf(set: SortedSet, center: Query['center']): Position | undefined {
  if (center === undefined || 'longitude' in center) return center
  const cell = set.scoreOf(center)
  return cell === undefined ? undefined : positionOf(cell)
}

function send({ reply }: Client, found: readonly Found[], query: Query): undefined {
  const { hasDistance, hasCell, hasPosition, unitM } = query
  const facts = [hasDistance, hasCell, hasPosition].filter((it) => it).length
  reply.array(found.length)
  for (const { member, score, position, distanceM } of found) {
    if (facts > 0) reply.array(1 + facts)
    reply.span(member)
    if (hasDistance) reply.text((distanceM / unitM).toFixed(4))
    if (hasCell) reply.integer(score)
    if (hasPosition) replyPosition(reply, position)
  }
}
