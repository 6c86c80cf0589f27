import { NO_INTEGER } from '../errors.ts'
import { integerIn } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { randomIndexes } from './random-indexes.ts'

/** The items from which some are chosen at random. */
export type Choice = {
  readonly count: number
  /** Answers with the item after so many others. */
  send(place: number): undefined
  /** How many replies `send` writes. */
  readonly width: number
}

/**
 * Answers SRANDMEMBER or HRANDFIELD, whose third argument is how many items there shall be: all
 * different, or, when it is negative, each chosen anew. Without it there is one.
 */
export function replyRandom(client: Client, { count, send, width }: Choice): undefined {
  const { reply, service } = client
  if (client.count === 2) {
    const [place] = randomIndexes(count, 1, service.random)
    return place === undefined ? reply.null() : send(place)
  }
  const wanted = integerIn(client.arg(2))
  if (wanted === undefined) return reply.error(NO_INTEGER)
  if (wanted < -REPEATED_MAX) {
    return reply.error(`ERR value is out of range, it must be at least ${-REPEATED_MAX}`)
  }
  const places = randomIndexes(count, Number(wanted), service.random)
  const start = reply.size
  reply.array(places.length * width)
  for (const place of places) {
    send(place)
    if (wanted < 0 && reply.size - start > REPEATED_BYTES_MAX) {
      reply.remove(start, reply.size)
      return reply.limitError('ERR the requested items would exceed 64 MB')
    }
  }
}

/** A small collection could be asked for endless replies. */
const REPEATED_MAX = 1_000_000
const REPEATED_BYTES_MAX = 64 * 1_024 ** 2
