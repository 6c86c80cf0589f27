/** An exception in a command would end the process, and with it the caches of all blueprints. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { Caches } from '../../../src/cache/caches.ts'
import { Reply } from '../../../src/cache/redis/protocol/reply.ts'
import { ReplyCounter } from '../../../src/cache/redis/protocol/reply-counter.ts'
import { RequestReader } from '../../../src/cache/redis/protocol/request-reader.ts'
import { Service } from '../../../src/cache/redis/server/service.ts'
import { span } from '../../support/conformance/cache-engine.ts'
import { requestOf } from './place.ts'

const START = [
  ...['set text 10', 'hset hash a 1 b x', 'rpush list a b 3', 'sadd set a b 3'],
  ...['zadd zset 1 a 2 b', 'xadd stream 1-1 a 1', 'xgroup create stream a 0'],
  'xreadgroup group a b streams stream >',
]
const KEYS = ['text', 'hash', 'list', 'set', 'zset', 'stream', 'none', '', 'k'.repeat(40_000)]
const NUMBERS = `0 1 2 3 -1 -2 0.5 100 inf -inf nan 1e400 (1 4294967296 -4294967296 9007199254740993
  9223372036854775807 -9223372036854775808 18446744073709551616 1-1 0-0`.split(/\s+/)
const WORDS =
  `a b * - + $ > ~ [a nx xx gt ch incr ex px exat get set count match limit by store left right
  min max rank maxlen minid withscores withvalues weights byscore bylex rev streams group create stream
  full bit u8 i64 and km before idx db replace info docs getkeys encoding __proto__`.split(/\s+/)

function serviceOf(): Service {
  const caches = new Caches({ bytesMax: 4 * 1_024 ** 2, nowMs: 1_000, seed: [1, 2] })
  let last = 1
  const random = () => {
    last = (last * 48_271) % 2_147_483_647
    return last
  }
  return new Service({ caches, valueBytesMax: 1_024 ** 2, userOf: () => undefined, random })
}

test('every request gets exactly one reply, whatever its arguments', async () => {
  const argument = fc.oneof(...[KEYS, NUMBERS, NUMBERS, WORDS].map((it) => fc.constantFrom(...it)))
  const commands = Object.entries(serviceOf().commands).filter(([name]) => !/subscribe/.test(name))
  const requests = commands.map(([name, { arity, keys }]) => {
    const first = keys?.[0] === 1 ? [fc.constantFrom(...KEYS)] : []
    const minLength = Math.abs(arity) - 1 - first.length
    const rest = fc.array(argument, { minLength, maxLength: minLength + (arity < 0 ? 3 : 0) })
    return fc.tuple(fc.constant(name), ...first, rest).map((parts) => parts.flat())
  })
  const session = fc.array(fc.oneof(...requests), { maxLength: 60, size: 'max' })
  const property = fc.property(session, (asked) => {
    const service = serviceOf()
    const reply = new Reply()
    const user = { name: 'test', space: 'test' }
    const client = service.addClient({ address: '', reply, user, wake() {} })
    for (const words of [...START.map((line) => line.split(' ')), ...asked]) {
      Object.assign(client, { args: words.map(span), count: words.length, mayWait: false })
      service.serve(client)
      const counter = new ReplyCounter()
      const replies = counter.push(reply.bytes.subarray(0, reply.size))
      expect(counter.isAtBoundary && replies).toBe(1)
      reply.size = 0
    }
  })
  await fc.assert(property, { numRuns: 300 })
})

test('requests are read as they were sent, however they are cut', async () => {
  const request = fc.array(fc.string({ unit: 'binary', maxLength: 40 }), { minLength: 1 })
  const property = fc.property(
    fc.array(request),
    fc.integer({ min: 1, max: 200 }),
    (sent, size) => {
      const bytes = Buffer.concat(
        sent.flatMap((words) => [requestOf(...words), Buffer.from('\r\n')]),
      )
      const reader = new RequestReader({ argumentBytesMax: 1_000, requestBytesMax: 100_000 })
      const read: string[][] = []
      for (let at = 0; at < bytes.length; at += size) {
        reader.feed(bytes.subarray(at, at + size))
        while (reader.next() === 'request') {
          const args = reader.args.slice(0, reader.count)
          read.push(args.map((it) => `${Buffer.from(it.bytes.subarray(it.start, it.end))}`))
        }
      }
      expect(read).toEqual(sent)
      expect(reader.bufferedBytes).toBe(0)
    },
  )
  await fc.assert(property)
})
