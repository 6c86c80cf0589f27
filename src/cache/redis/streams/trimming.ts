import { NO_INTEGER, SYNTAX } from '../errors.ts'
import { integerIn, textOf } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { INVALID_ID, idIn, type StreamId } from './id.ts'
import type { Stream } from './stream.ts'

type Rule = {
  /** How many of the oldest entries are too many. */
  readonly surplusOf: (stream: Stream) => number
  /** Approximate trimming: some more entries may stay. */
  readonly isRough: boolean
}

export type Trimming = Rule & { readonly limit: number }

export type TrimmingOptions = {
  readonly trimming: Trimming | undefined
  readonly mayBegin: boolean
  /** The place of the argument after the options. */
  readonly next: number
}

/** The options of XADD and XTRIM; a text says what is wrong. */
export function trimmingIn(client: Client, isAdding: boolean): TrimmingOptions | string {
  let rule: Rule | undefined
  let limit: number | undefined
  let mayBegin = true
  let at = 2
  for (; at < client.count; at++) {
    const option = textOf(client.arg(at)).toLowerCase()
    const hasValue = at + 1 < client.count
    if ((option === 'maxlen' || option === 'minid') && hasValue) {
      if (rule !== undefined) return TWO_RULES
      const sign = textOf(client.arg(at + 1))
      if ((sign === '~' || sign === '=') && at + 2 < client.count) at++
      const read = ruleIn(client, ++at, option === 'maxlen', sign === '~')
      if (typeof read === 'string') return read
      rule = read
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
  const most = limit === 0 || !rule?.isRough ? Number.POSITIVE_INFINITY : (limit ?? LIMIT)
  return { trimming: rule && { ...rule, limit: most }, mayBegin, next: at }
}

/** Returns how many entries it has deleted: the oldest ones. */
export function trim(stream: Stream, { surplusOf, isRough, limit }: Trimming): number {
  const { count } = stream.entries
  let surplus = Math.min(surplusOf(stream), limit)
  // Deletes a hundred at a time, or all.
  if (isRough && surplus < count) surplus -= (stream.added - count + surplus) % BLOCK_ENTRIES
  if (surplus <= 0) return 0
  stream.entries.shorten(surplus)
  return surplus
}

/**
 * Redis keeps so many entries together, and can delete them as quickly as one. Clients may count on
 * it.
 */
export const BLOCK_ENTRIES = 100

function ruleIn(client: Client, at: number, isLength: boolean, isRough: boolean): Rule | string {
  if (!isLength) {
    const id = idIn(client.arg(at))
    return id === undefined ? INVALID_ID : { surplusOf: (it) => before(it, id), isRough }
  }
  const given = integerIn(client.arg(at))
  if (given === undefined) return NO_INTEGER
  if (given < 0) return 'ERR The MAXLEN argument must be >= 0.'
  return { surplusOf: ({ entries }) => entries.count - Number(given), isRough }
}

function before({ entries }: Stream, id: StreamId): number {
  return entries.placeOf(id) - entries.start
}

const TWO_RULES = 'ERR syntax error, MAXLEN and MINID options at the same time are not compatible'
/** So that a rough XADD never takes long. */
const LIMIT = 100 * BLOCK_ENTRIES
