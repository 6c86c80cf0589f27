import type { Span } from '../../engine.ts'
import { type Commands, KEY } from '../command.ts'
import { NO_INTEGER, SYNTAX } from '../errors.ts'
import { decodeLatin1, parseDecimal, parseInteger } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { SET, SORTED_SET } from '../values.ts'
import {
  type Aggregate,
  differenceOf,
  intersectionOf,
  PlainSource,
  type Source,
  unionOf,
  type Weighted,
} from './combination.ts'
import { replyMembers, storeMembers } from './scored-members.ts'
import { type Scored, SortedSet } from './sorted-set.ts'

/** Key range for commands with a `numkeys` argument. `COMMAND` reports only their first key. */
const KEYS = [2, 2, 1] as const

/** Commands for the union, intersection and difference of sorted sets and plain sets. */
export const SORTED_SET_COMBINATION_COMMANDS: Commands = {
  zunion: { arity: -3, keys: KEYS, run: (client) => replyCombined(client, 'union') },
  zinter: { arity: -3, keys: KEYS, run: (client) => replyCombined(client, 'intersection') },
  zdiff: { arity: -3, keys: KEYS, run: (client) => replyCombined(client, 'difference') },
  zunionstore: {
    arity: -4,
    keys: KEY,
    isWrite: true,
    run: (client) => storeCombined(client, 'union'),
  },
  zinterstore: {
    arity: -4,
    keys: KEY,
    isWrite: true,
    run: (client) => storeCombined(client, 'intersection'),
  },
  zdiffstore: {
    arity: -4,
    keys: KEY,
    isWrite: true,
    run: (client) => storeCombined(client, 'difference'),
  },
  zintercard: { arity: -3, keys: KEYS, run: zintercard },
}

type Combination = 'union' | 'intersection' | 'difference'

type Options = {
  readonly weights: readonly number[]
  readonly aggregate: Aggregate
  readonly hasScores: boolean
}

function replyCombined(client: Client, combination: Combination): undefined {
  const result = combine(client, 1, combination)
  if (result === undefined) return
  replyMembers(client.reply, result.members, { hasScores: result.hasScores })
}

function storeCombined(client: Client, combination: Combination): undefined {
  const result = combine(client, 2, combination)
  if (result === undefined) return
  if (result.hasScores) return client.reply.error(SYNTAX)
  storeMembers(client, client.arg(1), result.members)
}

/**
 * Combines the request's sets. `numKeysIndex` is the index of the `numkeys` argument. Replies with
 * an error and returns undefined if the request is invalid.
 */
function combine(
  client: Client,
  numKeysIndex: 1 | 2,
  combination: Combination,
): { readonly members: readonly Scored[]; readonly hasScores: boolean } | undefined {
  const keys = parseKeys(client, numKeysIndex)
  if (keys === undefined) return undefined
  const options = parseOptions(client, numKeysIndex + 1 + keys.length, keys.length, combination)
  if (typeof options === 'string') return client.reply.error(options)
  const sources = lookUpSources(client, keys, options.weights)
  if (sources === undefined) return undefined
  const { aggregate, hasScores } = options
  if (combination === 'difference') return { members: differenceOf(sources), hasScores }
  const members =
    combination === 'union' ? unionOf(sources, aggregate) : intersectionOf(sources, aggregate)
  return { members, hasScores }
}

function zintercard(client: Client): undefined {
  const keys = parseKeys(client, 1)
  if (keys === undefined) return
  const limit = parseLimit(client, 2 + keys.length)
  if (typeof limit === 'string') return client.reply.error(limit)
  const sources = lookUpSources(client, keys, [])
  if (sources === undefined) return
  client.reply.integer(intersectionOf(sources, AGGREGATES.sum, limit).length)
}

/** Parses an optional `LIMIT <count>` at argument `at`. Returns the limit or an error. */
function parseLimit(client: Client, at: number): number | string {
  if (client.count === at) return Number.POSITIVE_INFINITY
  const isLimit = decodeLatin1(client.arg(at)).toLowerCase() === 'limit'
  if (!isLimit || client.count !== at + 2) return SYNTAX
  const limit = parseInteger(client.arg(at + 1))
  if (limit === undefined || limit < 0) return "ERR LIMIT can't be negative"
  return limit === 0 ? Number.POSITIVE_INFINITY : Number(limit)
}

/**
 * Returns the keys after `numkeys`. Replies with an error and returns undefined for a bad count.
 */
function parseKeys(client: Client, numKeysIndex: 1 | 2): readonly Span[] | undefined {
  const keyCount = parseInteger(client.arg(numKeysIndex))
  if (keyCount === undefined) return client.reply.error(NO_INTEGER)
  if (keyCount < 1) {
    const name = decodeLatin1(client.arg(0)).toLowerCase()
    return client.reply.error(`ERR at least 1 input key is needed for '${name}' command`)
  }
  const keysStart = numKeysIndex + 1
  const keysEnd = keysStart + Number(keyCount)
  if (keysEnd > client.count) return client.reply.error(SYNTAX)
  return client.args.slice(keysStart, keysEnd)
}

function parseOptions(
  client: Client,
  first: number,
  keyCount: number,
  combination: Combination,
): Options | string {
  let weights: readonly number[] = []
  let aggregate: Aggregate = AGGREGATES.sum
  let hasScores = false
  for (let at = first; at < client.count; at++) {
    const option = decodeLatin1(client.arg(at)).toLowerCase()
    if (option === 'withscores') hasScores = true
    else if (combination === 'difference') return SYNTAX
    else if (option === 'weights' && at + keyCount < client.count) {
      const parsedWeights = client.args.slice(at + 1, at + 1 + keyCount).map(parseDecimal)
      weights = parsedWeights.filter((weight) => weight !== undefined)
      if (weights.length < keyCount) return 'ERR weight value is not a float'
      at += keyCount
    } else if (option === 'aggregate' && at + 1 < client.count) {
      const name = decodeLatin1(client.arg(++at)).toLowerCase()
      if (name !== 'sum' && name !== 'min' && name !== 'max') return SYNTAX
      aggregate = AGGREGATES[name]
    } else return SYNTAX
  }
  return { weights, aggregate, hasScores }
}

const AGGREGATES = {
  sum: (a: number, b: number) => a + b,
  min: (a: number, b: number) => Math.min(a, b),
  max: (a: number, b: number) => Math.max(a, b),
}

/** Returns the weighted sets. Replies with an error and returns undefined for another type. */
function lookUpSources(
  client: Client,
  keys: readonly Span[],
  weights: readonly number[],
): readonly Weighted[] | undefined {
  const sources: Weighted[] = []
  for (const [at, key] of keys.entries()) {
    const source = lookUpSource(client, key)
    if (source === undefined) return undefined
    sources.push({ source, weight: weights[at] ?? 1 })
  }
  return sources
}

function lookUpSource(client: Client, key: Span): Source | undefined {
  const { engine } = client.cache
  const entry = engine.peek(key)
  const isPlain = entry !== 0 && engine.kindOf(entry) === SET
  const items = client.collection(key, isPlain ? SET : SORTED_SET)
  if (items === undefined) return undefined
  return isPlain ? new PlainSource(items) : new SortedSet(items)
}
