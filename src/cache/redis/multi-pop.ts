import type { Span } from '../engine.ts'
import type { Collection } from './collections/collection.ts'
import { SYNTAX } from './errors.ts'
import { decodeLatin1, parseInteger } from './protocol/number.ts'
import type { Client } from './server/client.ts'
import { parseTimeoutMs } from './timeout.ts'

/** A parsed LMPOP, BLMPOP, ZMPOP or BZMPOP request. */
type MultiPop<End> = {
  readonly keys: readonly Span[]
  /** The end of the list or sorted set to pop from. */
  readonly end: End
  readonly maxCount: number
  /** The timeout, where 0 means forever. Undefined if the command does not block. */
  readonly timeoutMs: number | undefined
}

/**
 * Parses `[timeout] numkeys key [key ...] end [COUNT count]`. `numKeysIndex` is the index of the
 * `numkeys` argument, which is 2 for a blocking command. Returns the request or an error.
 */
export function parseMultiPop<End>(
  client: Client,
  numKeysIndex: 1 | 2,
  parseEnd: (arg: Span) => End | undefined,
): MultiPop<End> | string {
  const isBlocking = numKeysIndex === 2
  const timeoutMs = isBlocking ? parseTimeoutMs(client.arg(1)) : undefined
  if (typeof timeoutMs === 'string') return timeoutMs
  const keyCount = parseInteger(client.arg(numKeysIndex))
  if (keyCount === undefined || keyCount < 1) return 'ERR numkeys should be greater than 0'
  const keysStart = numKeysIndex + 1
  const keysEnd = keysStart + Number(keyCount)
  if (keysEnd >= client.count) return SYNTAX
  const end = parseEnd(client.arg(keysEnd))
  if (end === undefined) return SYNTAX
  const maxCount = parseCountOption(client, keysEnd + 1)
  if (typeof maxCount === 'string') return maxCount
  return { keys: client.args.slice(keysStart, keysEnd), end, maxCount, timeoutMs }
}

/** Parses an optional `COUNT count` at argument `at`. Returns the count or an error. */
function parseCountOption(client: Client, at: number): number | string {
  if (client.count === at) return 1
  const isCount = decodeLatin1(client.arg(at)).toLowerCase() === 'count'
  if (!isCount || client.count !== at + 2) return SYNTAX
  const count = parseInteger(client.arg(at + 1))
  if (count === undefined || count < 1) return 'ERR count should be greater than 0'
  return Number(count)
}

/**
 * Returns the first non-empty collection with its key, or null if all are empty. Replies with an
 * error and returns undefined if a key holds another type. A request that is retried after blocking
 * skips such a key instead.
 */
export function firstNonEmpty<T>(
  client: Client,
  keys: readonly Span[],
  kind: number,
  View: new (items: Collection) => T,
): readonly [Span, T] | null | undefined {
  for (const key of keys) {
    if (client.shouldSkipKey(key, kind)) continue
    const items = client.collection(key, kind)
    if (items === undefined) return undefined
    if (items.count > 0) return [key, new View(items)]
  }
  return null
}
