import type { Span } from '../../engine.ts'
import { NO_INTEGER, SYNTAX } from '../errors.ts'
import { decodeLatin1, parseInteger } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { INVALID_ID, parseId } from './id.ts'
import type { Stream } from './stream.ts'

type Rule = {
  /** Returns how many of the oldest entries the rule would remove. Zero or less means none. */
  readonly surplusOf: (stream: Stream) => number
  /** Whether trimming is approximate (`~`), so that some surplus entries may stay. */
  readonly isApproximate: boolean
}

export type Trimming = Rule & { readonly limit: number }

export type TrimmingOptions = {
  readonly trimming: Trimming | undefined
  /** Whether XADD may create the stream. False with NOMKSTREAM. */
  readonly mayCreate: boolean
  /** Index of the first argument after the options. */
  readonly nextIndex: number
}

/** Parses the options of XADD or XTRIM. Returns them or an error. */
export function parseTrimmingOptions(
  client: Client,
  command: 'xadd' | 'xtrim',
): TrimmingOptions | string {
  const isAdding = command === 'xadd'
  let rule: Rule | undefined
  let limit: number | undefined
  let mayCreate = true
  let at = 2
  for (; at < client.count; at++) {
    const option = decodeLatin1(client.arg(at)).toLowerCase()
    const hasValue = at + 1 < client.count
    if ((option === 'maxlen' || option === 'minid') && hasValue) {
      if (rule !== undefined) return CONFLICTING_RULES
      // The threshold may be preceded by `~` for approximate or `=` for exact trimming.
      const operator = decodeLatin1(client.arg(at + 1))
      const hasOperator = (operator === '~' || operator === '=') && at + 2 < client.count
      at += hasOperator ? 2 : 1
      const surplusOf =
        option === 'maxlen' ? parseMaxLength(client.arg(at)) : parseMinId(client.arg(at))
      if (typeof surplusOf === 'string') return surplusOf
      rule = { surplusOf, isApproximate: operator === '~' }
    } else if (option === 'limit' && hasValue) {
      const value = parseInteger(client.arg(++at))
      if (value === undefined) return NO_INTEGER
      if (value < 0) return 'ERR The LIMIT argument must be >= 0.'
      limit = Number(value)
    } else if (isAdding && option === 'nomkstream') mayCreate = false
    else if (isAdding) break
    else return SYNTAX
  }
  if (limit !== undefined && rule?.isApproximate !== true) {
    return 'ERR syntax error, LIMIT cannot be used without the special ~ option'
  }
  if (!isAdding && rule === undefined) {
    return 'ERR syntax error, XTRIM must be called with a trimming strategy'
  }
  const trimming = rule && { ...rule, limit: effectiveLimit(rule, limit) }
  return { trimming, mayCreate, nextIndex: at }
}

/** Returns the maximum number of entries to delete. Exact trimming and LIMIT 0 are unlimited. */
function effectiveLimit({ isApproximate }: Rule, limit = DEFAULT_LIMIT): number {
  return isApproximate && limit > 0 ? limit : Number.POSITIVE_INFINITY
}

/** Deletes the oldest entries according to the rule, and returns their number. */
export function trim(stream: Stream, { surplusOf, isApproximate, limit }: Trimming): number {
  const { count } = stream.entries
  let surplus = Math.min(surplusOf(stream), limit)
  // Approximate trimming deletes only whole blocks, unless it empties the stream.
  if (isApproximate && surplus < count) {
    const removedCount = stream.addedCount - count
    surplus -= (removedCount + surplus) % BLOCK_ENTRIES
  }
  if (surplus <= 0) return 0
  stream.entries.deleteFirst(surplus)
  return surplus
}

/**
 * Entries per block. Redis stores streams in blocks of this size and trims whole blocks, and
 * clients may depend on that.
 */
export const BLOCK_ENTRIES = 100

function parseMaxLength(threshold: Span): Rule['surplusOf'] | string {
  const maxLength = parseInteger(threshold)
  if (maxLength === undefined) return NO_INTEGER
  if (maxLength < 0) return 'ERR The MAXLEN argument must be >= 0.'
  return ({ entries }) => entries.count - Number(maxLength)
}

function parseMinId(threshold: Span): Rule['surplusOf'] | string {
  const minId = parseId(threshold)
  if (minId === undefined) return INVALID_ID
  return ({ entries }) => entries.lowerBound(minId) - entries.start
}

const CONFLICTING_RULES =
  'ERR syntax error, MAXLEN and MINID options at the same time are not compatible'
/** Default LIMIT of approximate trimming, which bounds the time that one XADD takes. */
const DEFAULT_LIMIT = 100 * BLOCK_ENTRIES
