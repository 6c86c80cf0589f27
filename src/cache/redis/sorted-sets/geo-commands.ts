import { type Commands, KEY } from '../command.ts'
import { SYNTAX } from '../errors.ts'
import { decodeLatin1 } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { SORTED_SET } from '../values.ts'
import { NO_UNIT, parsePosition, parseUnitM, replyPosition } from './geo-argument.ts'
import { cellOf, distanceM, geohashOf, type Position, positionOf } from './geo-position.ts'
import { GEO_SEARCH_COMMANDS } from './geo-search-commands.ts'
import { addMembers } from './scored-members.ts'
import { type Scored, SortedSet } from './sorted-set.ts'

/** Geospatial commands. A location is a sorted set member whose score is its geohash cell. */
export const GEO_COMMANDS: Commands = {
  geoadd: { arity: -5, keys: KEY, isWrite: true, run: geoadd },
  geopos: {
    arity: -2,
    keys: KEY,
    run: (client) =>
      replyEach(client, (position) => {
        if (position === undefined) client.reply.nullArray()
        else replyPosition(client.reply, position)
      }),
  },
  geohash: {
    arity: -2,
    keys: KEY,
    run: (client) =>
      replyEach(client, (position) => {
        if (position === undefined) client.reply.null()
        else client.reply.text(geohashOf(position))
      }),
  },
  geodist: { arity: -4, keys: KEY, run: geodist },
  ...GEO_SEARCH_COMMANDS,
}

function geoadd(client: Client): undefined {
  const options = new Set<string>()
  let first = 2
  for (; first < client.count; first++) {
    const option = decodeLatin1(client.arg(first)).toLowerCase()
    if (!ADD_OPTIONS.has(option)) break
    options.add(option)
  }
  const hasTriples = client.count > first && (client.count - first) % 3 === 0
  if (!hasTriples || (options.has('nx') && options.has('xx'))) return client.reply.error(SYNTAX)
  const members: Scored[] = []
  for (let at = first; at < client.count; at += 3) {
    const position = parsePosition(client.arg(at), client.arg(at + 1))
    if (typeof position === 'string') return client.reply.error(position)
    members.push({ member: client.arg(at + 2), score: cellOf(position) })
  }
  addMembers(client, members, options)
}

const ADD_OPTIONS = new Set(['nx', 'xx', 'ch'])

/** Replies with an array that has one element, written by `send`, for each requested member. */
function replyEach(client: Client, send: (position: Position | undefined) => undefined): undefined {
  const items = client.collection(client.arg(1), SORTED_SET)
  if (items === undefined) return
  const set = new SortedSet(items)
  client.reply.array(client.count - 2)
  for (let at = 2; at < client.count; at++) {
    const cell = set.scoreOf(client.arg(at))
    send(cell === undefined ? undefined : positionOf(cell))
  }
}

function geodist(client: Client): undefined {
  const { reply, count } = client
  if (count > 5) return reply.error(SYNTAX)
  const unitM = count === 5 ? parseUnitM(client.arg(4)) : 1
  if (unitM === undefined) return reply.error(NO_UNIT)
  const items = client.collection(client.arg(1), SORTED_SET)
  if (items === undefined) return
  const set = new SortedSet(items)
  const [from, to] = [set.scoreOf(client.arg(2)), set.scoreOf(client.arg(3))]
  if (from === undefined || to === undefined) return reply.null()
  reply.text((distanceM(positionOf(from), positionOf(to)) / unitM).toFixed(4))
}
