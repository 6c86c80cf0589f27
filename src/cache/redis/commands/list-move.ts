import { type Span, spanOf } from '../../engine.ts'
import { List, type ListEnd } from '../collections/list.ts'
import { type Commands, TWO_KEYS } from '../command.ts'
import { SYNTAX } from '../errors.ts'
import { firstNonEmpty, parseMultiPop } from '../multi-pop.ts'
import { decodeLatin1 } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { parseTimeoutMs } from '../timeout.ts'
import { areSame, copyOf, LIST } from '../values.ts'

/**
 * Commands that pop from one of several lists, or move an element between lists. The prefix B marks
 * a blocking command.
 */
export const LIST_MOVE_COMMANDS: Commands = {
  blpop: {
    arity: -3,
    keys: [1, -2, 1],
    isWrite: true,
    run: (client) => blockingPop(client, 'left'),
  },
  brpop: {
    arity: -3,
    keys: [1, -2, 1],
    isWrite: true,
    run: (client) => blockingPop(client, 'right'),
  },
  lmpop: { arity: -4, keys: [2, 2, 1], isWrite: true, run: (client) => popMany(client, 1) },
  blmpop: { arity: -5, keys: [3, 3, 1], isWrite: true, run: (client) => popMany(client, 2) },
  rpoplpush: {
    arity: 3,
    keys: TWO_KEYS,
    isWrite: true,
    run: (client) => move(client, 'right', 'left'),
  },
  brpoplpush: {
    arity: 4,
    keys: TWO_KEYS,
    isWrite: true,
    run: (client) => move(client, 'right', 'left', client.arg(3)),
  },
  lmove: { arity: 5, keys: TWO_KEYS, isWrite: true, run: (client) => lmove(client) },
  blmove: {
    arity: 6,
    keys: TWO_KEYS,
    isWrite: true,
    run: (client) => lmove(client, client.arg(5)),
  },
}

/** Pops up to `maxCount` elements, and replies with them. */
export function popSome(client: Client, list: List, end: ListEnd, maxCount: number): undefined {
  const count = Math.min(maxCount, list.count)
  client.reply.array(count)
  for (let remaining = count; remaining > 0; remaining--) client.reply.bulkOrNull(list.pop(end))
}

function blockingPop(client: Client, end: ListEnd): undefined {
  const timeoutMs = parseTimeoutMs(client.arg(client.count - 1))
  if (typeof timeoutMs === 'string') return client.reply.error(timeoutMs)
  const keys = client.args.slice(1, client.count - 1)
  const found = firstNonEmpty(client, keys, LIST, List)
  if (found === undefined) return
  if (found === null) {
    return client.waitFor({ keys, timeoutMs, giveUp: () => client.reply.nullArray() })
  }
  const [key, list] = found
  client.reply.array(2)
  client.reply.span(key)
  client.reply.bulkOrNull(list.pop(end))
}

/** Parses LEFT or RIGHT. */
function parseEnd(span: Span): ListEnd | undefined {
  const text = decodeLatin1(span).toLowerCase()
  return text === 'left' || text === 'right' ? text : undefined
}

/** Handles LMPOP and BLMPOP. `numKeysIndex` is the index of the `numkeys` argument. */
function popMany(client: Client, numKeysIndex: 1 | 2): undefined {
  const request = parseMultiPop(client, numKeysIndex, parseEnd)
  if (typeof request === 'string') return client.reply.error(request)
  const { keys, end, maxCount, timeoutMs } = request
  const found = firstNonEmpty(client, keys, LIST, List)
  if (found === undefined) return
  if (found === null) {
    const giveUp = () => client.reply.nullArray()
    if (timeoutMs === undefined) return giveUp()
    return client.waitFor({ keys, timeoutMs, giveUp })
  }
  const [key, list] = found
  client.reply.array(2)
  client.reply.span(key)
  popSome(client, list, end, maxCount)
}

function lmove(client: Client, timeout?: Span): undefined {
  const [from, to] = [parseEnd(client.arg(3)), parseEnd(client.arg(4))]
  if (from === undefined || to === undefined) return client.reply.error(SYNTAX)
  move(client, from, to, timeout)
}

/**
 * Pops an element from the source list and pushes it to the destination, which may be the same
 * list. If `timeout` is given, blocks while the source is empty.
 */
function move(client: Client, from: ListEnd, to: ListEnd, timeout?: Span): undefined {
  const timeoutMs = timeout === undefined ? 0 : parseTimeoutMs(timeout)
  if (typeof timeoutMs === 'string') return client.reply.error(timeoutMs)
  const [key, targetKey] = [client.arg(1), client.arg(2)]
  const found = firstNonEmpty(client, [key], LIST, List)
  if (found === undefined) return
  if (found === null) {
    const giveUp = () => client.reply.null()
    if (timeout === undefined) return giveUp()
    return client.waitFor({ keys: [spanOf(copyOf(key))], timeoutMs, giveUp })
  }
  const [, source] = found
  const element = source.at(from === 'left' ? 0 : source.count - 1) as Uint8Array
  const items = client.collectionForWrite(targetKey, LIST, 1, element.length)
  if (items === undefined) return
  const target = areSame(key, targetKey) ? source : new List(items)
  const changesNothing = target === source && source.count === 1
  if (!changesNothing) {
    source.pop(from)
    target.push(to, spanOf(element))
  }
  client.reply.bulk(element)
}
