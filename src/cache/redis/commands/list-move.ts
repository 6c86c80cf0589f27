import { type Span, spanOf } from '../../engine.ts'
import { type End, List } from '../collections/list.ts'
import type { Commands } from '../command.ts'
import { SYNTAX } from '../errors.ts'
import { integerIn, textOf } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { timeoutIn } from '../timeout.ts'
import { areSame, copyOf, LIST } from '../values.ts'

const TWO_KEYS = [1, 2, 1] as const

/**
 * Commands that pop from one of several lists, or move between two. Those beginning with B block.
 */
export const MOVING_COMMANDS: Commands = {
  blpop: { arity: -3, keys: [1, -2, 1], isWrite: true, run: (it) => popAndWait(it, 'left') },
  brpop: { arity: -3, keys: [1, -2, 1], isWrite: true, run: (it) => popAndWait(it, 'right') },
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
  lmove: { arity: 5, keys: TWO_KEYS, isWrite: true, run: (client) => moveGiven(client) },
  blmove: {
    arity: 6,
    keys: TWO_KEYS,
    isWrite: true,
    run: (client) => moveGiven(client, client.arg(5)),
  },
}

/**
 * The first of the lists that has elements; null without one. Undefined, and answered, when one of
 * them is no list.
 */
function firstFilled(
  client: Client,
  keys: readonly Span[],
): readonly [Span, List] | null | undefined {
  for (const key of keys) {
    if (client.isPassedOver(key, LIST)) continue
    const items = client.collection(key, LIST)
    if (items === undefined) return undefined
    if (items.count > 0) return [key, new List(items)]
  }
  return null
}

/** Answers with the elements that it has taken. */
export function popSome(client: Client, list: List, end: End, most: number): undefined {
  const count = Math.min(most, list.count)
  client.reply.array(count)
  for (let left = count; left > 0; left--) client.reply.bulkOrNull(list.pop(end))
}

function argsBetween(client: Client, start: number, end: number): readonly Span[] {
  return Array.from({ length: end - start }, (_, at) => client.arg(start + at))
}

function popAndWait(client: Client, end: End): undefined {
  const timeoutMs = timeoutIn(client.arg(client.count - 1))
  if (typeof timeoutMs === 'string') return client.reply.error(timeoutMs)
  const keys = argsBetween(client, 1, client.count - 1)
  const found = firstFilled(client, keys)
  if (found === undefined) return
  if (found === null) {
    return client.waitFor({ keys, timeoutMs, giveUp: () => client.reply.nullArray() })
  }
  const [key, list] = found
  client.reply.array(2)
  client.reply.span(key)
  client.reply.bulkOrNull(list.pop(end))
}

/** The names of the ends that lists have. */
function endIn(span: Span): End | undefined {
  const text = textOf(span).toLowerCase()
  return text === 'left' || text === 'right' ? text : undefined
}

/** LMPOP and BLMPOP, whose number of keys is the argument with this place. */
function popMany(client: Client, place: 1 | 2): undefined {
  const timeoutMs = place === 1 ? 0 : timeoutIn(client.arg(1))
  if (typeof timeoutMs === 'string') return client.reply.error(timeoutMs)
  const keyCount = integerIn(client.arg(place))
  if (keyCount === undefined || keyCount < 1) {
    return client.reply.error('ERR numkeys should be greater than 0')
  }
  const after = place + 1 + Number(keyCount)
  const end = after < client.count ? endIn(client.arg(after)) : undefined
  const hasCount = client.count === after + 3 && /^count$/i.test(textOf(client.arg(after + 1)))
  if (end === undefined || (client.count > after + 1 && !hasCount)) {
    return client.reply.error(SYNTAX)
  }
  const most = hasCount ? integerIn(client.arg(after + 2)) : 1
  if (most === undefined || most < 1) {
    return client.reply.error('ERR count should be greater than 0')
  }
  const keys = argsBetween(client, place + 1, after)
  const found = firstFilled(client, keys)
  if (found === undefined) return
  if (found === null) {
    const giveUp = () => client.reply.nullArray()
    return place === 1 ? giveUp() : client.waitFor({ keys, timeoutMs, giveUp })
  }
  client.reply.array(2)
  client.reply.span(found[0])
  popSome(client, found[1], end, Number(most))
}

function moveGiven(client: Client, timeout?: Span): undefined {
  const [from, to] = [endIn(client.arg(3)), endIn(client.arg(4))]
  if (from === undefined || to === undefined) return client.reply.error(SYNTAX)
  move(client, from, to, timeout)
}

/**
 * Takes an element from one end of the first list to one of the second, which may be the same.
 * Waits for one if there is a time-out.
 */
function move(client: Client, from: End, to: End, timeout?: Span): undefined {
  const timeoutMs = timeout === undefined ? 0 : timeoutIn(timeout)
  if (typeof timeoutMs === 'string') return client.reply.error(timeoutMs)
  const [key, next] = [client.arg(1), client.arg(2)]
  const found = firstFilled(client, [key])
  if (found === undefined) return
  if (found === null) {
    const giveUp = () => client.reply.null()
    if (timeout === undefined) return giveUp()
    return client.waitFor({ keys: [spanOf(copyOf(key))], timeoutMs, giveUp })
  }
  const source = found[1]
  const element = source.at(from === 'left' ? 0 : source.count - 1) as Uint8Array
  const items = client.growing(next, LIST, 1, element.length)
  if (items === undefined) return
  const target = areSame(key, next) ? source : new List(items)
  if (source.count > 1 || target !== source) {
    source.pop(from)
    target.push(to, spanOf(element))
  }
  client.reply.bulk(element)
}
