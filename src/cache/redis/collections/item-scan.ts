import { spanOf } from '../../engine.ts'
import { NO_INTEGER, SYNTAX } from '../errors.ts'
import { compileGlob } from '../glob.ts'
import { decodeLatin1, parseInteger } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import type { Collection } from './collection.ts'

/** The items to scan, from index `start` up to but excluding `end`, and how to reply with them. */
export type ScanSource = {
  readonly start: number
  readonly end: number
  /** Returns the part of an item key that the MATCH pattern applies to. */
  nameOf(item: Uint8Array): Uint8Array
  /** Writes one item as `width` reply elements. */
  send(item: Uint8Array, index: number): undefined
  readonly width: number
  /** Whether NOVALUES may be given to get only the names. */
  readonly supportsNoValues?: boolean
}

/** Handles SSCAN, HSCAN or ZSCAN. A small collection is returned in a single page. */
export function scanItems(
  client: Client,
  collection: Collection,
  { start, end, nameOf, send, width, supportsNoValues = false }: ScanSource,
): undefined {
  const cursor = parseInteger(client.arg(2))
  if (cursor === undefined) return client.reply.error('ERR invalid cursor')
  const options = parseOptions(client, supportsNoValues)
  if (typeof options === 'string') return client.reply.error(options)
  const { cursors, random } = client.service
  const resumeAfter = cursors.lastKeyOf(decodeLatin1(client.arg(2)))
  let index = start
  if (resumeAfter !== undefined) {
    index = collection.lowerBound(spanOf(resumeAfter))
    if (collection.has(spanOf(resumeAfter))) index++
  }
  const pageSize = end - start <= SINGLE_PAGE_ITEMS_MAX ? SINGLE_PAGE_ITEMS_MAX : options.count
  const stop = Math.min(end, index + pageSize)
  const found: { readonly item: Uint8Array; readonly index: number }[] = []
  let lastVisited: Uint8Array | undefined
  for (; index < stop; index++) {
    lastVisited = collection.keyAt(index)
    if (lastVisited !== undefined && options.matches(nameOf(lastVisited))) {
      found.push({ item: lastVisited, index })
    }
  }
  client.reply.array(2)
  if (stop < end && lastVisited !== undefined) {
    client.reply.text(cursors.save(lastVisited, random()))
  } else {
    client.reply.text('0')
  }
  client.reply.array(found.length * (options.omitsValues ? 1 : width))
  for (const { item, index } of found) {
    if (options.omitsValues) client.reply.bulk(nameOf(item))
    else send(item, index)
  }
}

type Options = {
  readonly count: number
  readonly matches: (name: Uint8Array) => boolean
  readonly omitsValues: boolean
}

function parseOptions(client: Client, supportsNoValues: boolean): Options | string {
  let count = DEFAULT_COUNT
  let matches = (_name: Uint8Array) => true
  let omitsValues = false
  for (let at = 3; at < client.count; at++) {
    const option = decodeLatin1(client.arg(at)).toLowerCase()
    if (option === 'novalues') {
      if (!supportsNoValues) return 'ERR NOVALUES option can only be used in HSCAN'
      omitsValues = true
      continue
    }
    if (at + 1 === client.count) return SYNTAX
    at++
    const value = client.arg(at)
    if (option === 'match') {
      matches = compileGlob(value)
    } else if (option === 'count') {
      const requestedCount = parseInteger(value)
      if (requestedCount === undefined) return NO_INTEGER
      if (requestedCount < 1) return SYNTAX
      count = Number(requestedCount)
    } else {
      return SYNTAX
    }
  }
  return { count, matches, omitsValues }
}

const DEFAULT_COUNT = 10
/** Collections up to this size are returned in one page regardless of COUNT, as in Redis. */
const SINGLE_PAGE_ITEMS_MAX = 512
