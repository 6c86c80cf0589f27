import { spanOf } from '../../engine.ts'
import type { Collection } from '../collections/collection.ts'
import { scanItems } from '../collections/item-scan.ts'
import { replyRandom } from '../collections/random-items.ts'
import type { Commands } from '../command.ts'
import { NO_INTEGER, SYNTAX } from '../errors.ts'
import { decimalIn, decimalText, integerIn, sumOf, textOf } from '../protocol/number.ts'
import { OK } from '../protocol/reply.ts'
import type { Client } from '../server/client.ts'
import { HASH } from '../values.ts'

const KEY = [1, 1, 1] as const

/** A hash has an item for each field. */
export const HASH_COMMANDS: Commands = {
  hset: { arity: -4, keys: KEY, isWrite: true, run: (client) => hset(client, 'hset') },
  hmset: { arity: -4, keys: KEY, isWrite: true, run: (client) => hset(client, 'hmset') },
  hsetnx: {
    arity: 4,
    keys: KEY,
    isWrite: true,
    run: (client) => {
      const hash = client.growing(client.arg(1), HASH)
      if (hash === undefined) return
      const isNew = !hash.has(client.arg(2))
      if (isNew) hash.set(client.arg(2), client.arg(3))
      client.reply.isTrue(isNew)
    },
  },
  hget: {
    arity: 3,
    keys: KEY,
    run: (it) => read(it, (hash) => it.reply.bulkOrNull(hash.get(it.arg(2)))),
  },
  hmget: {
    arity: -3,
    keys: KEY,
    run: (client) =>
      read(client, (hash) => {
        client.reply.array(client.count - 2)
        for (let at = 2; at < client.count; at++) client.reply.bulkOrNull(hash.get(client.arg(at)))
      }),
  },
  hgetall: {
    arity: 2,
    keys: KEY,
    run: (client) =>
      read(client, (hash) => {
        client.reply.map(hash.count)
        for (let place = 0; place < hash.count; place++) {
          client.reply.bulkOrNull(hash.keyAt(place))
          client.reply.bulkOrNull(hash.valueAt(place))
        }
      }),
  },
  hkeys: { arity: 2, keys: KEY, run: (client) => list(client, (hash, at) => hash.keyAt(at)) },
  hvals: { arity: 2, keys: KEY, run: (client) => list(client, (hash, at) => hash.valueAt(at)) },
  hlen: { arity: 2, keys: KEY, run: (it) => read(it, (hash) => it.reply.integer(hash.count)) },
  hexists: {
    arity: 3,
    keys: KEY,
    run: (it) => read(it, (hash) => it.reply.isTrue(hash.has(it.arg(2)))),
  },
  hstrlen: {
    arity: 3,
    keys: KEY,
    run: (it) => read(it, (hash) => it.reply.integer(hash.get(it.arg(2))?.length ?? 0)),
  },
  hdel: {
    arity: -3,
    keys: KEY,
    isWrite: true,
    run: (client) =>
      read(client, (hash) => {
        let count = 0
        for (let at = 2; at < client.count; at++) if (hash.delete(client.arg(at))) count++
        client.reply.integer(count)
      }),
  },
  hincrby: { arity: 4, keys: KEY, isWrite: true, run: hincrby },
  hincrbyfloat: { arity: 4, keys: KEY, isWrite: true, run: hincrbyfloat },
  hscan: { arity: -3, keys: KEY, run: hscan },
  hrandfield: { arity: -2, keys: KEY, run: hrandfield },
}

function read(client: Client, answer: (hash: Collection) => undefined): undefined {
  const hash = client.collection(client.arg(1), HASH)
  if (hash !== undefined) answer(hash)
}

function hset(client: Client, name: string): undefined {
  if (client.count % 2 === 1) {
    return client.reply.error(`ERR wrong number of arguments for '${name}' command`)
  }
  const hash = client.growing(client.arg(1), HASH)
  if (hash === undefined) return
  const before = hash.count
  for (let at = 2; at < client.count; at += 2) hash.set(client.arg(at), client.arg(at + 1))
  if (name === 'hmset') client.reply.ready(OK)
  else client.reply.integer(Math.max(0, hash.count - before))
}

function list(
  client: Client,
  part: (hash: Collection, place: number) => Uint8Array | undefined,
): undefined {
  read(client, (hash) => {
    client.reply.array(hash.count)
    for (let place = 0; place < hash.count; place++) client.reply.bulkOrNull(part(hash, place))
  })
}

function hincrby(client: Client): undefined {
  const difference = integerIn(client.arg(3))
  if (difference === undefined) return client.reply.error(NO_INTEGER)
  const hash = client.growing(client.arg(1), HASH)
  if (hash === undefined) return
  const known = hash.get(client.arg(2))
  const value = known === undefined ? 0 : integerIn(spanOf(known))
  if (value === undefined) return client.reply.error('ERR hash value is not an integer')
  const sum = sumOf(value, difference)
  if (sum === undefined) return client.reply.error('ERR increment or decrement would overflow')
  store(client, hash, `${sum}`)
  client.reply.integer(sum)
}

function hincrbyfloat(client: Client): undefined {
  const difference = decimalIn(client.arg(3))
  if (difference === undefined) return client.reply.error('ERR value is not a valid float')
  if (!Number.isFinite(difference)) return client.reply.error('ERR value is NaN or Infinity')
  const hash = client.growing(client.arg(1), HASH)
  if (hash === undefined) return
  const known = hash.get(client.arg(2))
  const value = known === undefined ? 0 : decimalIn(spanOf(known))
  if (value === undefined) return client.reply.error('ERR hash value is not a float')
  const sum = value + difference
  if (!Number.isFinite(sum)) {
    return client.reply.error('ERR increment would produce NaN or Infinity')
  }
  store(client, hash, decimalText(sum))
  client.reply.text(decimalText(sum))
}

/** Gives the field that the request names another value. */
function store(client: Client, hash: Collection, value: string): void {
  hash.set(client.arg(2), spanOf(new TextEncoder().encode(value)))
}

function hscan(client: Client): undefined {
  read(client, (hash) => {
    let hasValues = true
    for (let at = 3; at < client.count; at++) {
      if (textOf(client.arg(at)).toLowerCase() === 'novalues') hasValues = false
    }
    scanItems(client, hash, {
      start: 0,
      end: hash.count,
      width: hasValues ? 2 : 1,
      nameOf: (item) => item,
      send: (item, place) => {
        client.reply.bulk(item)
        if (hasValues) client.reply.bulkOrNull(hash.valueAt(place))
      },
    })
  })
}

function hrandfield(client: Client): undefined {
  const { reply } = client
  const hasValues = client.count === 4 && textOf(client.arg(3)).toLowerCase() === 'withvalues'
  if (client.count > 3 && !hasValues) return reply.error(SYNTAX)
  read(client, (hash) => {
    // RESP3 has a pair for each field.
    const isPaired = hasValues && reply.version === 3
    replyRandom(client, {
      count: hash.count,
      width: hasValues && !isPaired ? 2 : 1,
      send: (place) => {
        if (isPaired) reply.array(2)
        reply.bulkOrNull(hash.keyAt(place))
        if (hasValues) reply.bulkOrNull(hash.valueAt(place))
      },
    })
  })
}
