import type { Span } from '../../engine.ts'
import type { Commands } from '../command.ts'
import { SYNTAX } from '../errors.ts'
import { integerIn, textOf } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { timeoutIn } from '../timeout.ts'
import { SORTED_SET } from '../values.ts'
import { replyMember, replyMembers, replyPairs } from './scored-members.ts'
import { type Scored, SortedSet } from './sorted-set.ts'

const KEY = [1, 1, 1] as const
const KEYS_AND_TIMEOUT = [1, -2, 1] as const

/**
 * Commands that pop the members with the lowest or highest scores. Those beginning with B block.
 */
export const SORTED_SET_POP_COMMANDS: Commands = {
  zpopmin: { arity: -2, keys: KEY, isWrite: true, run: (client) => pop(client, 'min') },
  zpopmax: { arity: -2, keys: KEY, isWrite: true, run: (client) => pop(client, 'max') },
  bzpopmin: {
    arity: -3,
    keys: KEYS_AND_TIMEOUT,
    isWrite: true,
    run: (client) => popAndWait(client, 'min'),
  },
  bzpopmax: {
    arity: -3,
    keys: KEYS_AND_TIMEOUT,
    isWrite: true,
    run: (client) => popAndWait(client, 'max'),
  },
  zmpop: { arity: -4, keys: [2, 2, 1], isWrite: true, run: (client) => popMany(client, 1) },
  bzmpop: { arity: -5, keys: [3, 3, 1], isWrite: true, run: (client) => popMany(client, 2) },
}

type End = 'min' | 'max'

function take(set: SortedSet, end: End, most: number): readonly Scored[] {
  const taken: Scored[] = []
  while (taken.length < most) {
    const next = set.at(end === 'min' ? 0 : set.count - 1)
    if (next === undefined) break
    set.delete(next.member)
    taken.push(next)
  }
  return taken
}

function pop(client: Client, end: End): undefined {
  if (client.count > 3) return client.reply.error(SYNTAX)
  const most = client.count === 3 ? integerIn(client.arg(2)) : 1
  if (most === undefined || most < 0) {
    return client.reply.error('ERR value is out of range, must be positive')
  }
  const items = client.collection(client.arg(1), SORTED_SET)
  if (items === undefined) return
  const taken = take(new SortedSet(items), end, Number(most))
  if (client.count === 3) return replyMembers(client.reply, taken, true)
  // In RESP3 too the only one is no pair in an array.
  client.reply.array(taken.length * 2)
  for (const member of taken) replyMember(client.reply, member)
}

/**
 * The first of the sets that has members; null without one. Undefined, and answered, when one of
 * them is no sorted set.
 */
function firstFilled(
  client: Client,
  keys: readonly Span[],
): readonly [Span, SortedSet] | null | undefined {
  for (const key of keys) {
    if (client.isPassedOver(key, SORTED_SET)) continue
    const items = client.collection(key, SORTED_SET)
    if (items === undefined) return undefined
    if (items.count > 0) return [key, new SortedSet(items)]
  }
  return null
}

function popAndWait(client: Client, end: End): undefined {
  const { reply, count } = client
  const timeoutMs = timeoutIn(client.arg(count - 1))
  if (typeof timeoutMs === 'string') return reply.error(timeoutMs)
  const keys = client.args.slice(1, count - 1)
  const found = firstFilled(client, keys)
  if (found === undefined) return
  if (found === null) {
    return client.waitFor({ keys, timeoutMs, giveUp: () => client.reply.nullArray() })
  }
  const [key, set] = found
  reply.array(3)
  reply.span(key)
  for (const member of take(set, end, 1)) replyMember(reply, member)
}

/** ZMPOP and BZMPOP, whose number of keys is the argument with this place. */
function popMany(client: Client, place: 1 | 2): undefined {
  const { reply, count } = client
  const timeoutMs = place === 1 ? 0 : timeoutIn(client.arg(1))
  if (typeof timeoutMs === 'string') return reply.error(timeoutMs)
  const keyCount = integerIn(client.arg(place))
  if (keyCount === undefined || keyCount < 1) {
    return reply.error('ERR numkeys should be greater than 0')
  }
  const after = place + 1 + Number(keyCount)
  const end = after < count ? textOf(client.arg(after)).toLowerCase() : ''
  const hasCount = count === after + 3 && /^count$/i.test(textOf(client.arg(after + 1)))
  if ((end !== 'min' && end !== 'max') || (count > after + 1 && !hasCount)) {
    return reply.error(SYNTAX)
  }
  const most = hasCount ? integerIn(client.arg(after + 2)) : 1
  if (most === undefined || most < 1) return reply.error('ERR count should be greater than 0')
  const keys = client.args.slice(place + 1, after)
  const found = firstFilled(client, keys)
  if (found === undefined) return
  if (found === null) {
    const giveUp = () => client.reply.nullArray()
    return place === 1 ? giveUp() : client.waitFor({ keys, timeoutMs, giveUp })
  }
  reply.array(2)
  reply.span(found[0])
  replyPairs(reply, take(found[1], end, Number(most)))
}
