import { type Match, matchesOf } from '../collections/sequence-matches.ts'
import type { Commands } from '../command.ts'
import { NO_INTEGER, SYNTAX } from '../errors.ts'
import { decodeLatin1, parseInteger } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { STRING } from '../values.ts'

export const LCS_COMMANDS: Commands = {
  lcs: { arity: -3, keys: [1, 2, 1], run: lcs },
}

type Options = {
  isLengthOnly: boolean
  withIndexes: boolean
  withMatchLengths: boolean
  minMatchLength: number
}

function lcs(client: Client): undefined {
  const { reply } = client
  const options = parseOptions(client)
  if (typeof options === 'string') return reply.error(options)
  const [a, b] = [stringAt(client, 1), stringAt(client, 2)]
  if (a === undefined || b === undefined) {
    return reply.error('ERR The specified keys must contain string values')
  }
  if (a.length * b.length > PAIRS_MAX) {
    return reply.error(
      'ERR the strings are too long: LCS limits the product of their lengths, for example to 11 KB x 11 KB or 1 KB x 128 KB',
    )
  }
  const matches = matchesOf(a, b)
  const length = matches.reduce((sum, { size }) => sum + size, 0)
  if (options.isLengthOnly) return reply.integer(length)
  if (options.withIndexes) return replyMatches(client, matches, length, options)
  const subsequence = new Uint8Array(length)
  // The matches are listed from last to first, so fill the result from its end.
  let end = length
  for (const { a: start, size } of matches) {
    end -= size
    subsequence.set(a.subarray(start, start + size), end)
  }
  reply.bulk(subsequence)
}

/** Maximum product of the two string lengths, as in Redis. */
const PAIRS_MAX = 2 ** 27

/**
 * Returns the string whose key is argument `keyIndex`: no bytes if the key is missing, and
 * undefined if it holds another type.
 */
function stringAt(client: Client, keyIndex: number): Uint8Array | undefined {
  const { engine } = client.cache
  const entry = engine.find(client.arg(keyIndex))
  if (entry === 0) return new Uint8Array(0)
  return engine.kindOf(entry) === STRING ? client.valueOf(entry) : undefined
}

/** Parses the options of LCS. Returns them or an error. */
function parseOptions(client: Client): Options | string {
  const options = {
    isLengthOnly: false,
    withIndexes: false,
    withMatchLengths: false,
    minMatchLength: 0,
  }
  for (let at = 3; at < client.count; at++) {
    const word = decodeLatin1(client.arg(at)).toLowerCase()
    if (word === 'len') options.isLengthOnly = true
    else if (word === 'idx') options.withIndexes = true
    else if (word === 'withmatchlen') options.withMatchLengths = true
    else if (word === 'minmatchlen' && at + 1 < client.count) {
      const minMatchLength = parseInteger(client.arg(++at))
      if (minMatchLength === undefined) return NO_INTEGER
      options.minMatchLength = Number(minMatchLength)
    } else return SYNTAX
  }
  if (options.isLengthOnly && options.withIndexes) {
    return 'ERR If you want both the length and indexes, please just use IDX.'
  }
  return options
}

function replyMatches(
  { reply }: Client,
  matches: readonly Match[],
  length: number,
  { minMatchLength, withMatchLengths }: Options,
): undefined {
  const longMatches = matches.filter(({ size }) => size >= minMatchLength)
  reply.map(2)
  reply.text('matches')
  reply.array(longMatches.length)
  for (const { a, b, size } of longMatches) {
    reply.array(withMatchLengths ? 3 : 2)
    for (const start of [a, b]) {
      reply.array(2)
      reply.integer(start)
      reply.integer(start + size - 1)
    }
    if (withMatchLengths) reply.integer(size)
  }
  reply.text('len')
  reply.integer(length)
}
