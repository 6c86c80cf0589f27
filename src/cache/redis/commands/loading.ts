import type { Commands } from '../command.ts'
import { expiryIn } from '../expiry-option.ts'
import { textOf } from '../protocol/number.ts'
import { OK } from '../protocol/reply.ts'
import type { Client } from '../server/client.ts'
import { STRING, textIn } from '../values.ts'

/** For `getOrSet` of slices: one of all who miss a value loads it. */
export const LOADING_COMMANDS: Commands = {
  /**
   * `aether.claim tea <owner>` answers with the value; without one with 1 for the owner who is to
   * load it, and with 0 while another one does. The owner asks again for as long as that takes.
   */
  'aether.claim': { arity: 3, keys: [1, 1, 1], isWrite: true, run: claim },
  /** `aether.loaded tea <owner> <value> px 5000` ends a claim, with the value if there is one. */
  'aether.loaded': { arity: -3, keys: [1, 1, 1], isWrite: true, run: loaded },
}

function claim(client: Client): undefined {
  const { cache, nowMs, reply } = client
  const [key, owner] = [textOf(client.arg(1)), textIn(client.arg(2))]
  const entry = cache.engine.peek(client.arg(1))
  if (entry !== 0) {
    const found = client.find(client.arg(1))
    if (found !== undefined) reply.value(cache.engine, found)
    return
  }
  const known = cache.claims.ownerOf(key, nowMs)
  if (known !== undefined && known !== owner) return reply.isTrue(false)
  // Counts as a miss.
  if (known === undefined) cache.engine.find(client.arg(1))
  cache.claim({ key, owner, endMs: nowMs + CLAIM_MS }, nowMs)
  reply.isTrue(true)
}

function loaded(client: Client): undefined {
  const { cache, nowMs, reply, count } = client
  const [key, owner] = [textOf(client.arg(1)), textIn(client.arg(2))]
  // Another client has the claim if this one was silent for too long, or has released it already.
  if (cache.claims.ownerOf(key, nowMs) === owner) {
    const isPlain = count < 6
    const expiry = isPlain
      ? cache.expiryFrom(nowMs)
      : expiryIn(textOf(client.arg(4)).toLowerCase(), client.arg(5), nowMs, 'aether.loaded')
    if (typeof expiry === 'string') return reply.error(expiry)
    if (count > 3 && !client.put(client.arg(1), client.arg(3), STRING, expiry)) return
    cache.claim({ key, owner, endMs: 0 }, nowMs)
  }
  reply.ready(OK)
}

/**
 * Longer than another node needs to take over a cache, and its clients to ask again: a claim
 * outlives the death of a node. An owner that has died holds others up for so long.
 */
const CLAIM_MS = 10_000
