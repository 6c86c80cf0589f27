import type { Commands } from '../command.ts'
import { parseExpiry } from '../expiry-option.ts'
import { decodeLatin1 } from '../protocol/number.ts'
import { OK } from '../protocol/reply.ts'
import type { Client } from '../server/client.ts'
import { decodeUtf8, STRING } from '../values.ts'

/** Commands behind the slice API's `getOrSet`, which lets only one client load a missing value. */
export const LOADING_COMMANDS: Commands = {
  /**
   * `aether.claim <key> <owner>` replies with the value if it exists. Otherwise it replies 1 if
   * this owner should load the value, and 0 while another owner is loading it. The owner repeats
   * the command to renew its claim until it has finished.
   */
  'aether.claim': { arity: 3, keys: [1, 1, 1], isWrite: true, run: claim },
  /**
   * `aether.loaded <key> <owner> [<value> [px <ms>]]` stores the value, if one is given, and
   * releases the claim. It does nothing unless this owner holds the claim.
   */
  'aether.loaded': { arity: -3, keys: [1, 1, 1], isWrite: true, run: finishLoading },
}

function claim(client: Client): undefined {
  const { cache, nowMs, reply } = client
  const [key, owner] = [decodeLatin1(client.arg(1)), decodeUtf8(client.arg(2))]
  const entry = cache.engine.peek(client.arg(1))
  if (entry !== 0) {
    const found = client.find(client.arg(1), STRING, true)
    if (found !== undefined) reply.value(cache.engine, found)
    return
  }
  const currentOwner = cache.claims.ownerOf(key, nowMs)
  if (currentOwner !== undefined && currentOwner !== owner) return reply.zeroOrOne(false)
  // This lookup only records a miss in the statistics.
  if (currentOwner === undefined) cache.engine.find(client.arg(1))
  cache.claim({ key, owner, endMs: nowMs + CLAIM_MS }, nowMs)
  reply.zeroOrOne(true)
}

function finishLoading(client: Client): undefined {
  const { cache, nowMs, reply, count } = client
  const [key, owner] = [decodeLatin1(client.arg(1)), decodeUtf8(client.arg(2))]
  if (cache.claims.ownerOf(key, nowMs) === owner) {
    const hasValue = count > 3
    const hasTtl = count > 5
    const expiry = hasTtl
      ? parseExpiry(
          decodeLatin1(client.arg(4)).toLowerCase(),
          client.arg(5),
          nowMs,
          'aether.loaded',
        )
      : cache.expiryFrom(nowMs)
    if (typeof expiry === 'string') return reply.error(expiry)
    if (hasValue) {
      const isStored = client.put(client.arg(1), client.arg(3), STRING, expiry)
      if (!isStored) return
    }
    // An end time in the past releases the claim.
    cache.claim({ key, owner, endMs: 0 }, nowMs)
  }
  reply.raw(OK)
}

/**
 * Lifetime of a claim. It is longer than a failover plus the clients' retry, so a claim survives
 * the loss of a node. An owner that crashes blocks the other clients for this long.
 */
const CLAIM_MS = 10_000
