import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { concat } from '../../../src/base/bytes.ts'
import { DEFINITIONS } from '../../../src/messaging/kafka/definitions.ts'
import { endpointOf } from '../../../src/messaging/kafka/endpoint.ts'
import { decodeRequest, FrameSplitter } from '../../../src/messaging/kafka/frame.ts'
import { WireWriter } from '../../../src/messaging/records/index.ts'
import { rounds } from '../../support/fixture/seed.ts'
import { requestOf, sized } from './wire-client.ts'

const PRIMITIVES = {
  bool: fc.boolean(),
  int8: fc.integer({ min: -128, max: 127 }),
  int16: fc.integer({ min: -32_768, max: 32_767 }),
  int32: fc.integer(),
  int64: fc.maxSafeInteger(),
  string: fc.string({ unit: 'grapheme', maxLength: 5 }),
  uuid: fc.uuid().map((id) => id.replaceAll('-', '')),
  bytes: fc.uint8Array(),
  records: fc.uint8Array(),
}

function structOf(fields, version) {
  const present = Object.entries(fields).filter(
    ([, { from = 0, to = version }]) => from <= version && version <= to,
  )
  const entries = present.map(([name, field]) => {
    const one = field.fields ? structOf(field.fields, version) : PRIMITIVES[field.type]
    const value = field.array ? fc.array(one, { maxLength: 2 }) : one
    return [name, field.nullableFrom <= version ? fc.option(value) : value]
  })
  return fc.record(Object.fromEntries(entries))
}

/** Any request in any served version. */
const requests = fc.oneof(
  ...Object.entries(DEFINITIONS).flatMap(([name, { min, max, request }]) =>
    Array.from({ length: max - min + 1 }, (_, index) => {
      const version = min + index
      return structOf(request, version).map((body) => ({ name, version, body }))
    }),
  ),
)

const frameOf = ({ name, version, body }) => requestOf(name, version, body).subarray(4)

test('decodes every request in every version', async () => {
  await fc.assert(
    fc.property(requests, (request) => {
      expect(decodeRequest(frameOf(request)).value).toMatchObject(request)
    }),
    { numRuns: rounds(400, 6_000) },
  )
})

test('a damaged request is refused with a reason or decoded, and never throws', async () => {
  const bytes = fc.oneof(fc.constantFrom(0, 0x7f, 0x80, 0xff), fc.nat(255))
  const changes = fc.array(fc.tuple(fc.nat(), bytes), { maxLength: 4 })
  await fc.assert(
    fc.property(requests, changes, fc.nat(3), (request, changed, cut) => {
      const frame = frameOf(request)
      for (const [at, byte] of changed) frame[at % frame.length] = byte
      const decoded = decodeRequest(frame.subarray(0, frame.length - cut))
      if (decoded.ok) expect(DEFINITIONS).toHaveProperty(decoded.value.name)
      else expect(decoded.error).toMatch(/malformed|does not support|supports versions/)
    }),
    { numRuns: rounds(1_500, 60_000) },
  )
})

test('gives the same frames however the stream is cut', async () => {
  const frames = fc.array(fc.uint8Array({ maxLength: 40 }))
  await fc.assert(
    fc.property(frames, fc.array(fc.nat(20)), (sent, sizes) => {
      const splitter = new FrameSplitter(40)
      let rest = concat(sent.map(sized))
      const received = [...sizes, Infinity].flatMap((size) => {
        const chunk = rest.subarray(0, size)
        rest = rest.subarray(chunk.length)
        return splitter.push(chunk).value
      })
      expect(received).toEqual(sent)
    }),
  )
})

test.each([41, -1])('refuses a frame of %i bytes as soon as it is announced', (size) => {
  const pushed = new FrameSplitter(40).push(new WireWriter().int32(size).toBytes())
  expect(pushed.error).toBe(`the request has ${size} bytes, but the limit is 40`)
})

test('refuses more elements than any client sends, before it builds them', () => {
  const frame = frameOf({ name: 'DeleteGroups', version: 0, body: { groupsNames: [] } })
  new DataView(frame.buffer, frame.byteOffset).setInt32(frame.length - 4, 2 ** 31 - 1)
  expect(decodeRequest(frame).error).toMatch(/more than 100000 array elements/)
})

test.each([
  [26, 'transactions'],
  [69, 'group.protocol=classic'],
  [76, 'share groups'],
  [30, 'API key 30'],
])('names what the request %i belongs to', (key, name) => {
  const frame = new WireWriter().int16(key).int16(0).int32(1).toBytes()
  expect(decodeRequest(frame).error).toContain(name)
})

test.each([
  ['::ffff:10.0.0.9', undefined, undefined, '10.0.0.1 9092'],
  ['10.0.0.9', 'n1.test', undefined, 'n1.test 9092'],
  ['10.0.0.9', 'n1.test', 'kafka.test', 'kafka.test 9092'],
  ['10.0.0.9', undefined, 'kafka.test:19092', 'kafka.test 19092'],
  ['10.0.0.9', undefined, '[fd00::1]:19092', 'fd00::1 19092'],
  ['10.0.0.9', undefined, 'fd00::1', 'fd00::1 9092'],
  ['::ffff:127.0.0.1', undefined, 'kafka.test:19092', '10.0.0.1 9092'],
])('tells a client from %s, asking for %s, with advertise %s: %s', (from, name, setting, told) => {
  const local = { localAddress: '::ffff:10.0.0.1', localPort: 9092 }
  const { host, port } = endpointOf({ ...local, remoteAddress: from, serverName: name }, setting)
  expect(`${host} ${port}`).toBe(told)
})
