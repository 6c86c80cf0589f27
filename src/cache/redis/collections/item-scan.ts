import { spanOf } from '../../engine.ts'
import { NO_INTEGER, SYNTAX } from '../errors.ts'
import { globOf } from '../glob.ts'
import { integerIn, textOf } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import type { Collection } from './collection.ts'

/** The page of a scan: the items from `start` to before `end`. */
export type Scanned = {
  readonly start: number
  readonly end: number
  /** What the pattern is compared with. */
  nameOf(item: Uint8Array): Uint8Array
  /** Answers with one, in `width` replies. */
  send(item: Uint8Array, place: number): undefined
  readonly width: number
}

/** Answers SSCAN, HSCAN or ZSCAN. Small collections are shown at once. */
export function scanItems(
  client: Client,
  collection: Collection,
  { start, end, nameOf, send, width }: Scanned,
): undefined {
  const cursor = integerIn(client.arg(2))
  if (cursor === undefined) return client.reply.error('ERR invalid cursor')
  const options = optionsIn(client)
  if (typeof options === 'string') return client.reply.error(options)
  const { cursors, random } = client.service
  const last = cursors.take(textOf(client.arg(2)))
  let place = start
  if (last !== undefined) {
    place = collection.placeOf(spanOf(last)) + (collection.has(spanOf(last)) ? 1 : 0)
  }
  const most = end - start <= WHOLE_MAX ? WHOLE_MAX : options.count
  const stop = Math.min(end, place + most)
  const found: { readonly item: Uint8Array; readonly place: number }[] = []
  let seen: Uint8Array | undefined
  for (; place < stop; place++) {
    seen = collection.keyAt(place)
    if (seen !== undefined && options.matches(nameOf(seen))) found.push({ item: seen, place })
  }
  client.reply.array(2)
  client.reply.text(stop < end && seen !== undefined ? cursors.keep(seen, random()) : '0')
  client.reply.array(found.length * width)
  for (const { item, place } of found) send(item, place)
}

type Options = { readonly count: number; readonly matches: (name: Uint8Array) => boolean }

function optionsIn(client: Client): Options | string {
  let count = COUNT
  let matches = (_name: Uint8Array) => true
  for (let at = 3; at < client.count; at++) {
    const option = textOf(client.arg(at)).toLowerCase()
    if (option === 'novalues') continue
    if (at + 1 === client.count) return SYNTAX
    const value = client.arg(++at)
    if (option === 'match') matches = globOf(value)
    else if (option !== 'count') return SYNTAX
    else {
      const given = integerIn(value)
      if (given === undefined) return NO_INTEGER
      if (given < 1) return SYNTAX
      count = Number(given)
    }
  }
  return { count, matches }
}

const COUNT = 10
/** As many as Redis shows at once, whatever was asked for. */
const WHOLE_MAX = 512
