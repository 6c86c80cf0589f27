import { NO_INTEGER } from '../errors.ts'
import { parseInteger } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { randomIndexes } from './random-indexes.ts'

/** The items to sample from, and how to reply with them. */
export type SampleSource = {
  readonly count: number
  /** Writes the item at `index`. */
  send(index: number): undefined
  /** Number of reply elements that `send` writes per item. */
  readonly width: number
}

/**
 * Handles SRANDMEMBER, HRANDFIELD or ZRANDMEMBER. The optional argument after the key is the number
 * of items: they are distinct if it is positive, and may repeat if it is negative. Without it, the
 * reply is a single item.
 */
export function replyRandom(client: Client, { count, send, width }: SampleSource): undefined {
  const { reply, service } = client
  if (client.count === 2) {
    const [index] = randomIndexes(count, 1, service.random)
    return index === undefined ? reply.null() : send(index)
  }
  const wanted = parseInteger(client.arg(2))
  if (wanted === undefined) return reply.error(NO_INTEGER)
  if (wanted < -REPEATED_MAX) {
    return reply.error(`ERR value is out of range, it must be at least ${-REPEATED_MAX}`)
  }
  const indexes = randomIndexes(count, Number(wanted), service.random)
  const start = reply.size
  reply.array(indexes.length * width)
  for (const index of indexes) {
    send(index)
    if (wanted < 0 && reply.size - start > REPEATED_BYTES_MAX) {
      reply.remove(start, reply.size)
      return reply.limitError('ERR the requested items would exceed 64 MB')
    }
  }
}

/** Limits for a negative count, with which a small collection could produce a reply of any size. */
const REPEATED_MAX = 1_000_000
const REPEATED_BYTES_MAX = 64 * 1_024 ** 2
