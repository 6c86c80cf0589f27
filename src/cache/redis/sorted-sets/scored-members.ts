import type { Span } from '../../engine.ts'
import { Collection } from '../collections/collection.ts'
import type { Reply } from '../protocol/reply.ts'
import type { Client } from '../server/client.ts'
import { SORTED_SET } from '../values.ts'
import { type Scored, SortedSet } from './sorted-set.ts'

/** Answers with some members. In RESP3 those with scores are pairs. */
export function replyMembers(
  reply: Reply,
  members: readonly Scored[],
  hasScores: boolean,
): undefined {
  if (hasScores && reply.version === 3) return replyPairs(reply, members)
  reply.array(members.length * (hasScores ? 2 : 1))
  for (const member of members) {
    if (hasScores) replyMember(reply, member)
    else reply.span(member.member)
  }
}

export function replyPairs(reply: Reply, members: readonly Scored[]): undefined {
  reply.array(members.length)
  for (const member of members) {
    reply.array(2)
    replyMember(reply, member)
  }
}

/** Two replies. */
export function replyMember(reply: Reply, { member, score }: Scored): undefined {
  reply.span(member)
  reply.double(score)
}

/**
 * Gives members of the request's key their scores, or more of it with the option `incr`. Answers
 * how many are new, with `ch` also how many have changed, and with `incr` the new score.
 */
export function addMembers(
  client: Client,
  members: readonly Scored[],
  options: ReadonlySet<string>,
): undefined {
  const { reply } = client
  const items = client.growing(client.arg(1), SORTED_SET)
  if (items === undefined) return
  const set = new SortedSet(items)
  const isMore = options.has('incr')
  let [added, changed] = [0, 0]
  let last: number | undefined
  for (const { member, score: given } of members) {
    const before = set.scoreOf(member)
    const score = isMore ? given + (before ?? 0) : given
    if (Number.isNaN(score)) return reply.error('ERR resulting score is not a number (NaN)')
    if (!isWanted(before, score, options)) continue
    set.set(member, score, before)
    last = score
    if (before === undefined) added++
    else if (before !== score) changed++
  }
  if (isMore) reply.doubleOrNull(last)
  else reply.integer(options.has('ch') ? added + changed : added)
}

/** Whether a member may have this score next. */
function isWanted(
  before: number | undefined,
  score: number,
  options: ReadonlySet<string>,
): boolean {
  if (before === undefined) return !options.has('xx')
  if (options.has('nx') || (options.has('gt') && score <= before)) return false
  return !options.has('lt') || score < before
}

/**
 * Makes them the sorted set under a key, in place of whatever is there, and answers how many they
 * are.
 */
export function storeMembers(client: Client, key: Span, members: readonly Scored[]): undefined {
  const { cache, reply } = client
  const { engine } = cache
  const before = engine.peek(key)
  let sizeBytes = 0
  for (const { member } of members) sizeBytes += 2 * (member.end - member.start) + ITEMS_BYTES
  // What is there makes room.
  const more = sizeBytes - (before === 0 ? 0 : engine.sizeOf(before))
  if (members.length > 0 && !client.hasRoomFor(key, 2 * members.length, more)) return
  if (before !== 0 && members.length === 0) cache.delete(key, before)
  else if (before !== 0) cache.remove(key, before)
  const set = new SortedSet(new Collection(cache, key, SORTED_SET, client.nowMs))
  for (const { member, score } of members) set.set(member, score)
  reply.integer(members.length)
}

/** The scores and letters of the two items of a member. */
const ITEMS_BYTES = 18
