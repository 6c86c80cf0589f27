import { NO_INTEGER, SYNTAX } from '../errors.ts'
import { integerIn, textOf } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { INVALID_ID, idIn, type StreamId } from './id.ts'
import type { Stream } from './stream.ts'

type Rule = {
  /** Returns how many of the oldest entries the rule would remove. */
  readonly surplusOf: (stream: Stream) => number
  /** Whether trimming is approximate (`~`), so that some surplus entries may stay. */
  readonly isRough: boolean
}

export type Trimming = Rule & { readonly limit: number }

export type TrimmingOptions = {
  readonly trimming: Trimming | undefined
  /** Whether XADD may create the stream. False with NOMKSTREAM. */
  readonly mayBegin: boolean
  /** Index of the first argument after the options. */
  readonly next: number
}

/** Parses the options of XADD or XTRIM. Returns them or an error. */
export function trimmingIn(client: Client, isAdding: boolean): TrimmingOptions | string {
  let rule: Rule | undefined
  let limit: number | undefined
  let mayBegin = true
  let at = 2
  for (; at < client.count; at++) {
    const option = textOf(client.arg(at)).toLowerCase()
    const hasValue = at + 1 < client.count
    if ((option === 'maxlen' || option === 'minid') && hasValue) {
      if (rule !== undefined) return CONFLICTING_RULES
      const sign = textOf(client.arg(at + 1))
      if ((sign === '~' || sign === '=') && at + 2 < client.count) at++
      const parsed = parseRule(client, ++at, option === 'maxlen', sign === '~')
      if (typeof parsed === 'string') return parsed
      rule = parsed
    } else if (option === 'limit' && hasValue) {
      const given = integerIn(client.arg(++at))
      if (given === undefined) return NO_INTEGER
      if (given < 0) return 'ERR The LIMIT argument must be >= 0.'
      limit = Number(given)
    } else if (isAdding && option === 'nomkstream') mayBegin = false
    else if (isAdding) break
    else return SYNTAX
  }
  if (limit !== undefined && rule?.isRough !== true) {
    return 'ERR syntax error, LIMIT cannot be used without the special ~ option'
  }
  if (!isAdding && rule === undefined) {
    return 'ERR syntax error, XTRIM must be called with a trimming strategy'
  }
  const isUnlimited = limit === 0 || !rule?.isRough
  const effectiveLimit = isUnlimited ? Number.POSITIVE_INFINITY : (limit ?? DEFAULT_LIMIT)
  return { trimming: rule && { ...rule, limit: effectiveLimit }, mayBegin, next: at }
}

/** Deletes the oldest entries according to the rule, and returns their number. */
export function trim(stream: Stream, { surplusOf, isRough, limit }: Trimming): number {
  const { count } = stream.entries
  let surplus = Math.min(surplusOf(stream), limit)
  // Approximate trimming deletes only whole blocks, unless it empties the stream.
  if (isRough && surplus < count) surplus -= (stream.added - count + surplus) % BLOCK_ENTRIES
  if (surplus <= 0) return 0
  stream.entries.deleteFirst(surplus)
  return surplus
}

/**
 * Entries per block. Redis stores streams in blocks of this size and trims whole blocks, and
 * clients may depend on that.
 */
export const BLOCK_ENTRIES = 100

function parseRule(
  client: Client,
  at: number,
  isMaxLength: boolean,
  isRough: boolean,
): Rule | string {
  if (!isMaxLength) {
    const id = idIn(client.arg(at))
    if (id === undefined) return INVALID_ID
    return { surplusOf: (stream) => countBefore(stream, id), isRough }
  }
  const given = integerIn(client.arg(at))
  if (given === undefined) return NO_INTEGER
  if (given < 0) return 'ERR The MAXLEN argument must be >= 0.'
  return { surplusOf: ({ entries }) => entries.count - Number(given), isRough }
}

function countBefore({ entries }: Stream, id: StreamId): number {
  return entries.lowerBound(id) - entries.start
}

const CONFLICTING_RULES =
  'ERR syntax error, MAXLEN and MINID options at the same time are not compatible'
/** Default LIMIT of approximate trimming, which bounds the time that one XADD takes. */
const DEFAULT_LIMIT = 100 * BLOCK_ENTRIES
