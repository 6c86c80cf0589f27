import type { Span } from '../../engine.ts'
import { type Commands, KEY } from '../command.ts'
import { decodeLatin1 } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { SORTED_SET } from '../values.ts'
import { type GeoMatch, searchArea } from './geo-area.ts'
import { parsePosition, replyPosition } from './geo-argument.ts'
import { type Position, positionOf } from './geo-position.ts'
import {
  AREA_OPTIONS,
  OPTIONS,
  type Options,
  type Query,
  readOptions,
  readRadius,
  STORING_AREA_OPTIONS,
  STORING_OPTIONS,
} from './geo-query.ts'
import { storeMembers } from './scored-members.ts'
import { SortedSet } from './sorted-set.ts'

/**
 * Commands that find members in a circle or rectangle. The older GEORADIUS commands take the center
 * and radius as positional arguments.
 */
export const GEO_SEARCH_COMMANDS: Commands = {
  geosearch: { arity: -7, keys: KEY, run: (client) => geosearch(client, 1) },
  geosearchstore: {
    arity: -8,
    keys: [1, 2, 1],
    isWrite: true,
    run: (client) => geosearch(client, 2),
  },
  georadius: {
    arity: -6,
    keys: KEY,
    isWrite: true,
    run: (client) => georadius(client, 2, STORING_OPTIONS),
  },
  georadius_ro: { arity: -6, keys: KEY, run: (client) => georadius(client, 2, OPTIONS) },
  georadiusbymember: {
    arity: -5,
    keys: KEY,
    isWrite: true,
    run: (client) => georadius(client, 1, STORING_OPTIONS),
  },
  georadiusbymember_ro: { arity: -5, keys: KEY, run: (client) => georadius(client, 1, OPTIONS) },
}

/** Handles GEOSEARCH and GEOSEARCHSTORE. `keyIndex` is the index of the source key argument. */
function geosearch(client: Client, keyIndex: 1 | 2): undefined {
  const { reply } = client
  const query: Query = { unitM: 1 }
  const isStoring = keyIndex === 2
  const options = isStoring ? STORING_AREA_OPTIONS : AREA_OPTIONS
  const error = readOptions(client, query, keyIndex + 1, options)
  if (error !== undefined) return reply.error(error)
  const name = decodeLatin1(client.arg(0)).toLowerCase()
  if (query.center === undefined) {
    return reply.error(`ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for ${name}`)
  }
  if (query.size === undefined) {
    return reply.error(`ERR exactly one of BYRADIUS and BYBOX can be specified for ${name}`)
  }
  if (isStoring) query.target = client.arg(1)
  search(client, client.arg(keyIndex), query)
}

/** Handles GEORADIUS and GEORADIUSBYMEMBER. The center is one member or two coordinates. */
function georadius(client: Client, centerArgCount: 1 | 2, options: Options): undefined {
  const { reply } = client
  const center = centerArgCount === 1 ? client.arg(2) : parsePosition(client.arg(2), client.arg(3))
  if (typeof center === 'string') return reply.error(center)
  const query: Query = { center, unitM: 1 }
  // The center is followed by the radius, its unit and the options.
  const radiusIndex = 2 + centerArgCount
  const error =
    readRadius(client, query, radiusIndex) ?? readOptions(client, query, radiusIndex + 2, options)
  if (error !== undefined) return reply.error(error)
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
  const matches = findMatches(new SortedSet(items), query)
  if (matches === undefined) return reply.error('ERR could not decode requested zset member')
  if (target === undefined) return replyMatches(client, matches, query)
  const members = matches.map(({ member, score, distanceM }) => ({
    member,
    score: storesDistance ? distanceM / unitM : score,
  }))
  storeMembers(client, target, members)
}

/** Returns the matches, or undefined if a non-empty set does not contain the center member. */
function findMatches(set: SortedSet, query: Query): readonly GeoMatch[] | undefined {
  const { size, isAny, count = Number.POSITIVE_INFINITY } = query
  const center = centerOf(set, query.center)
  if (center === undefined || size === undefined) return set.count === 0 ? [] : undefined
  const matches: GeoMatch[] = []
  for (const member of searchArea(set, { center, ...size })) {
    matches.push(member)
    if (isAny && matches.length === count) break
  }
  // COUNT without ANY returns the nearest matches, so it implies ascending order.
  const wantsNearest = query.count !== undefined && !isAny
  const order = query.order ?? (wantsNearest ? 'asc' : undefined)
  const sign = order === 'desc' ? -1 : 1
  if (order !== undefined) matches.sort((a, b) => sign * (a.distanceM - b.distanceM))
  return matches.slice(0, count)
}

function centerOf(set: SortedSet, center: Query['center']): Position | undefined {
  if (center === undefined || 'longitude' in center) return center
  const cell = set.scoreOf(center)
  return cell === undefined ? undefined : positionOf(cell)
}

function replyMatches({ reply }: Client, matches: readonly GeoMatch[], query: Query): undefined {
  const { hasDistance, hasCell, hasPosition, unitM } = query
  const extraCount = [hasDistance, hasCell, hasPosition].filter(Boolean).length
  reply.array(matches.length)
  for (const { member, score, position, distanceM } of matches) {
    if (extraCount > 0) reply.array(1 + extraCount)
    reply.span(member)
    if (hasDistance) reply.text((distanceM / unitM).toFixed(4))
    if (hasCell) reply.integer(score)
    if (hasPosition) replyPosition(reply, position)
  }
}
