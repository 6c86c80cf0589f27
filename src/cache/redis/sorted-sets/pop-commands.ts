import type { Span } from '../../engine.ts'
import { type Commands, KEY } from '../command.ts'
import { SYNTAX } from '../errors.ts'
import { firstNonEmpty, parseMultiPop } from '../multi-pop.ts'
import { decodeLatin1, parseInteger } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { parseTimeoutMs } from '../timeout.ts'
import { SORTED_SET } from '../values.ts'
import { replyMember, replyMembers, replyPairs } from './scored-members.ts'
import { type Scored, SortedSet } from './sorted-set.ts'

const KEYS_AND_TIMEOUT = [1, -2, 1] as const

/**
 * Commands that pop the members with the lowest or highest scores. The prefix B marks a blocking
 * command.
 */
export const SORTED_SET_POP_COMMANDS: Commands = {
  zpopmin: { arity: -2, keys: KEY, isWrite: true, run: (client) => pop(client, 'min') },
  zpopmax: { arity: -2, keys: KEY, isWrite: true, run: (client) => pop(client, 'max') },
  bzpopmin: {
    arity: -3,
    keys: KEYS_AND_TIMEOUT,
    isWrite: true,
    run: (client) => blockingPop(client, 'min'),
  },
  bzpopmax: {
    arity: -3,
    keys: KEYS_AND_TIMEOUT,
    isWrite: true,
    run: (client) => blockingPop(client, 'max'),
  },
  zmpop: { arity: -4, keys: [2, 2, 1], isWrite: true, run: (client) => popMany(client, 1) },
  bzmpop: { arity: -5, keys: [3, 3, 1], isWrite: true, run: (client) => popMany(client, 2) },
}

type End = 'min' | 'max'

function popMembers(set: SortedSet, end: End, maxCount: number): readonly Scored[] {
  const popped: Scored[] = []
  while (popped.length < maxCount) {
    const next = set.at(end === 'min' ? 0 : set.count - 1)
    if (next === undefined) break
    set.delete(next.member)
    popped.push(next)
  }
  return popped
}

function pop(client: Client, end: End): undefined {
  if (client.count > 3) return client.reply.error(SYNTAX)
  const maxCount = client.count === 3 ? parseInteger(client.arg(2)) : 1
  if (maxCount === undefined || maxCount < 0) {
    return client.reply.error('ERR value is out of range, must be positive')
  }
  const items = client.collection(client.arg(1), SORTED_SET)
  if (items === undefined) return
  const popped = popMembers(new SortedSet(items), end, Number(maxCount))
  if (client.count === 3) return replyMembers(client.reply, popped, { hasScores: true })
  // Without a count, the member and its score form a flat array, even in RESP3.
  client.reply.array(popped.length * 2)
  for (const member of popped) replyMember(client.reply, member)
}

function blockingPop(client: Client, end: End): undefined {
  const { reply, count } = client
  const timeoutMs = parseTimeoutMs(client.arg(count - 1))
  if (typeof timeoutMs === 'string') return reply.error(timeoutMs)
  const keys = client.args.slice(1, count - 1)
  const found = firstNonEmpty(client, keys, SORTED_SET, SortedSet)
  if (found === undefined) return
  if (found === null) {
    return client.waitFor({ keys, timeoutMs, giveUp: () => client.reply.nullArray() })
  }
  const [key, set] = found
  reply.array(3)
  reply.span(key)
  for (const member of popMembers(set, end, 1)) replyMember(reply, member)
}

/** Handles ZMPOP and BZMPOP. `numKeysIndex` is the index of the `numkeys` argument. */
function popMany(client: Client, numKeysIndex: 1 | 2): undefined {
  const { reply } = client
  const request = parseMultiPop(client, numKeysIndex, parseEnd)
  if (typeof request === 'string') return reply.error(request)
  const { keys, end, maxCount, timeoutMs } = request
  const found = firstNonEmpty(client, keys, SORTED_SET, SortedSet)
  if (found === undefined) return
  if (found === null) {
    const giveUp = () => client.reply.nullArray()
    if (timeoutMs === undefined) return giveUp()
    return client.waitFor({ keys, timeoutMs, giveUp })
  }
  const [key, set] = found
  reply.array(2)
  reply.span(key)
  replyPairs(reply, popMembers(set, end, maxCount))
}

/** Parses MIN or MAX. */
function parseEnd(span: Span): End | undefined {
  const text = decodeLatin1(span).toLowerCase()
  return text === 'min' || text === 'max' ? text : undefined
}
