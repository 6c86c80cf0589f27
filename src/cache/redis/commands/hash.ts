import { spanOf } from '../../engine.ts'
import type { Collection } from '../collections/collection.ts'
import { scanItems } from '../collections/item-scan.ts'
import { replyRandom } from '../collections/random-items.ts'
import { type Commands, KEY } from '../command.ts'
import { NO_INTEGER, SYNTAX } from '../errors.ts'
import { decimalText, decodeLatin1, parseDecimal, parseInteger, sumOf } from '../protocol/number.ts'
import { OK } from '../protocol/reply.ts'
import type { Client } from '../server/client.ts'
import { HASH } from '../values.ts'

/** Hash commands. A hash is a collection with one item per field. */
export const HASH_COMMANDS: Commands = {
  hset: { arity: -4, keys: KEY, isWrite: true, run: (client) => hset(client, 'hset') },
  hmset: { arity: -4, keys: KEY, isWrite: true, run: (client) => hset(client, 'hmset') },
  hsetnx: {
    arity: 4,
    keys: KEY,
    isWrite: true,
    run: (client) => {
      const hash = client.collectionForWrite(client.arg(1), HASH)
      if (hash === undefined) return
      const isNew = !hash.has(client.arg(2))
      if (isNew) hash.set(client.arg(2), client.arg(3))
      client.reply.zeroOrOne(isNew)
    },
  },
  hget: {
    arity: 3,
    keys: KEY,
    run: (client) => withHash(client, (hash) => client.reply.bulkOrNull(hash.get(client.arg(2)))),
  },
  hmget: {
    arity: -3,
    keys: KEY,
    run: (client) =>
      withHash(client, (hash) => {
        client.reply.array(client.count - 2)
        for (let at = 2; at < client.count; at++) client.reply.bulkOrNull(hash.get(client.arg(at)))
      }),
  },
  hgetall: {
    arity: 2,
    keys: KEY,
    run: (client) =>
      withHash(client, (hash) => {
        client.reply.map(hash.count)
        for (let index = 0; index < hash.count; index++) {
          client.reply.bulkOrNull(hash.keyAt(index))
          client.reply.bulkOrNull(hash.valueAt(index))
        }
      }),
  },
  hkeys: {
    arity: 2,
    keys: KEY,
    run: (client) => replyEachField(client, (hash, at) => hash.keyAt(at)),
  },
  hvals: {
    arity: 2,
    keys: KEY,
    run: (client) => replyEachField(client, (hash, at) => hash.valueAt(at)),
  },
  hlen: {
    arity: 2,
    keys: KEY,
    run: (client) => withHash(client, (hash) => client.reply.integer(hash.count)),
  },
  hexists: {
    arity: 3,
    keys: KEY,
    run: (client) => withHash(client, (hash) => client.reply.zeroOrOne(hash.has(client.arg(2)))),
  },
  hstrlen: {
    arity: 3,
    keys: KEY,
    run: (client) =>
      withHash(client, (hash) => client.reply.integer(hash.get(client.arg(2))?.length ?? 0)),
  },
  hdel: {
    arity: -3,
    keys: KEY,
    isWrite: true,
    run: (client) =>
      withHash(client, (hash) => {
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

function withHash(client: Client, handle: (hash: Collection) => undefined): undefined {
  const hash = client.collection(client.arg(1), HASH)
  if (hash !== undefined) handle(hash)
}

function hset(client: Client, name: 'hset' | 'hmset'): undefined {
  if (client.count % 2 === 1) {
    return client.reply.error(`ERR wrong number of arguments for '${name}' command`)
  }
  const hash = client.collectionForWrite(client.arg(1), HASH)
  if (hash === undefined) return
  const countBefore = hash.count
  for (let at = 2; at < client.count; at += 2) hash.set(client.arg(at), client.arg(at + 1))
  if (name === 'hmset') client.reply.raw(OK)
  else client.reply.integer(Math.max(0, hash.count - countBefore))
}

function replyEachField(
  client: Client,
  select: (hash: Collection, index: number) => Uint8Array | undefined,
): undefined {
  withHash(client, (hash) => {
    client.reply.array(hash.count)
    for (let index = 0; index < hash.count; index++) client.reply.bulkOrNull(select(hash, index))
  })
}

function hincrby(client: Client): undefined {
  const increment = parseInteger(client.arg(3))
  if (increment === undefined) return client.reply.error(NO_INTEGER)
  const hash = client.collectionForWrite(client.arg(1), HASH)
  if (hash === undefined) return
  const current = hash.get(client.arg(2))
  const value = current === undefined ? 0 : parseInteger(spanOf(current))
  if (value === undefined) return client.reply.error('ERR hash value is not an integer')
  const sum = sumOf(value, increment)
  if (sum === undefined) return client.reply.error('ERR increment or decrement would overflow')
  setField(client, hash, `${sum}`)
  client.reply.integer(sum)
}

function hincrbyfloat(client: Client): undefined {
  const increment = parseDecimal(client.arg(3))
  if (increment === undefined) return client.reply.error('ERR value is not a valid float')
  if (!Number.isFinite(increment)) return client.reply.error('ERR value is NaN or Infinity')
  const hash = client.collectionForWrite(client.arg(1), HASH)
  if (hash === undefined) return
  const current = hash.get(client.arg(2))
  const value = current === undefined ? 0 : parseDecimal(spanOf(current))
  if (value === undefined) return client.reply.error('ERR hash value is not a float')
  const sum = value + increment
  if (!Number.isFinite(sum)) {
    return client.reply.error('ERR increment would produce NaN or Infinity')
  }
  setField(client, hash, decimalText(sum))
  client.reply.text(decimalText(sum))
}

/** Sets the field that the request names to `value`. */
function setField(client: Client, hash: Collection, value: string): void {
  hash.set(client.arg(2), spanOf(new TextEncoder().encode(value)))
}

function hscan(client: Client): undefined {
  withHash(client, (hash) => {
    scanItems(client, hash, {
      start: 0,
      end: hash.count,
      width: 2,
      supportsNoValues: true,
      nameOf: (item) => item,
      send: (item, index) => {
        client.reply.bulk(item)
        client.reply.bulkOrNull(hash.valueAt(index))
      },
    })
  })
}

function hrandfield(client: Client): undefined {
  const { reply } = client
  const hasValues = client.count === 4 && decodeLatin1(client.arg(3)).toLowerCase() === 'withvalues'
  if (client.count > 3 && !hasValues) return reply.error(SYNTAX)
  withHash(client, (hash) => {
    // RESP3 wraps each field and its value in a pair.
    const isPaired = hasValues && reply.version === 3
    replyRandom(client, {
      count: hash.count,
      width: hasValues && !isPaired ? 2 : 1,
      send: (index) => {
        if (isPaired) reply.array(2)
        reply.bulkOrNull(hash.keyAt(index))
        if (hasValues) reply.bulkOrNull(hash.valueAt(index))
      },
    })
  })
}
