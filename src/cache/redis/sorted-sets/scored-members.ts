import type { Span } from '../../engine.ts'
import { Collection } from '../collections/collection.ts'
import type { Reply } from '../protocol/reply.ts'
import type { Client } from '../server/client.ts'
import { SORTED_SET } from '../values.ts'
import { type Scored, SortedSet } from './sorted-set.ts'

/**
 * Replies with an array of members, and with `hasScores` also their scores. In RESP3, each member
 * and its score then form a pair.
 */
export function replyMembers(
  reply: Reply,
  members: readonly Scored[],
  { hasScores }: { readonly hasScores: boolean },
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

/** Writes a member and its score as two reply elements. */
export function replyMember(reply: Reply, { member, score }: Scored): undefined {
  reply.span(member)
  reply.double(score)
}

/**
 * Sets the members' scores under the request's key, or increments them with the option `incr`.
 * Replies with the number of new members, plus the changed members with `ch`. With `incr`, replies
 * with the new score instead.
 */
export function addMembers(
  client: Client,
  members: readonly Scored[],
  options: ReadonlySet<string>,
): undefined {
  const { reply } = client
  const items = client.collectionForWrite(client.arg(1), SORTED_SET)
  if (items === undefined) return
  const set = new SortedSet(items)
  const isIncrement = options.has('incr')
  let [addedCount, changedCount] = [0, 0]
  let lastScore: number | undefined
  for (const { member, score: requestedScore } of members) {
    const oldScore = set.scoreOf(member)
    const score = isIncrement ? requestedScore + (oldScore ?? 0) : requestedScore
    if (Number.isNaN(score)) return reply.error('ERR resulting score is not a number (NaN)')
    if (!allowsUpdate(oldScore, score, options)) continue
    set.set(member, score, oldScore)
    lastScore = score
    if (oldScore === undefined) addedCount++
    else if (oldScore !== score) changedCount++
  }
  if (isIncrement) reply.doubleOrNull(lastScore)
  else reply.integer(options.has('ch') ? addedCount + changedCount : addedCount)
}

/** Reports whether NX, XX, GT and LT allow a member to get this score. */
function allowsUpdate(
  oldScore: number | undefined,
  score: number,
  options: ReadonlySet<string>,
): boolean {
  if (oldScore === undefined) return !options.has('xx')
  if (options.has('nx')) return false
  if (options.has('gt')) return score > oldScore
  if (options.has('lt')) return score < oldScore
  return true
}

/** Replaces the key's value with a sorted set of these members, and replies with their count. */
export function storeMembers(client: Client, key: Span, members: readonly Scored[]): undefined {
  const { cache, reply } = client
  const { engine } = cache
  const oldEntry = engine.peek(key)
  let sizeBytes = 0
  for (const { member } of members) {
    sizeBytes += ITEMS_PER_MEMBER * (member.end - member.start) + MEMBER_OVERHEAD_BYTES
  }
  // Replacing the old value frees its memory.
  const freedBytes = oldEntry === 0 ? 0 : engine.sizeOf(oldEntry)
  const itemCount = ITEMS_PER_MEMBER * members.length
  if (itemCount > 0 && !client.hasRoomFor(key, itemCount, sizeBytes - freedBytes)) return
  if (oldEntry !== 0) {
    // Unlike `remove`, `delete` notifies subscribers that the key is gone.
    if (members.length === 0) cache.delete(key, oldEntry)
    else cache.remove(key, oldEntry)
  }
  const set = new SortedSet(new Collection(cache, key, SORTED_SET, client.nowMs))
  for (const { member, score } of members) set.set(member, score)
  reply.integer(members.length)
}

/** Bytes per member besides its name: a prefix byte and a score in each of its two items. */
const MEMBER_OVERHEAD_BYTES = 18
const ITEMS_PER_MEMBER = 2
