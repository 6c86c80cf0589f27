import { Packr } from 'msgpackr'
import { expect, test } from 'vitest'
import { utf8 } from '../../../src/base/bytes.ts'
import type { PartitionId, RequestId } from '../../../src/base/ids.ts'
import { VALUE_BYTES_MAX } from '../../../src/base/port.ts'
import { encodeEntry } from '../../../src/cluster/map/entry.ts'
import { decodeParcel, encodeParcel } from '../../../src/cluster/map/host/replica-codec.ts'
import { entryKey, entryPrefix, keySuffix, partitionRange } from '../../../src/cluster/map/key.ts'
import { PAGE_BYTES_MAX } from '../../../src/cluster/map/replica/bound.ts'
import type {
  Append,
  AppendedWrite,
  ReplicaMessage,
} from '../../../src/cluster/map/replica/message.ts'
import { encodeRecord } from '../../../src/cluster/map/replica/record.ts'
import { PAYLOAD_BYTES_MAX } from '../../../src/cluster/wire/frame.ts'
import { Random } from '../../system/sim/random.ts'

const partition = 1_031 as PartitionId
const version = { epoch: 3, seq: 2 ** 40 }
const previous = { epoch: 2, seq: 2 ** 40 - 1 }
const history = [
  { epoch: 1, first: 1, last: 7 },
  { epoch: 3, first: 8, last: 2 ** 40 },
]
const key = entryKey(entryPrefix(partition, 's', 'p'), 'k')
const names = { requestId: 'r' as RequestId, space: 's', partitionKey: 'p', sortKeys: ['k'] }
const written = { version, ...names }
const record = encodeRecord(written)
const entry = { key, value: encodeEntry({ version, value: utf8('value') }) }
const epoch = 3
const purge = encodeRecord({ ...written, purged: [{ suffix: keySuffix(key), version: previous }] })
const { start, end } = partitionRange(partition)
const hashes = { start, ranges: [{ end, hash: new Uint8Array(16) }] }
const windows = [{ start, end, entries: [{ key, version, sizeBytes: 17 }] }]

const MESSAGES: readonly ReplicaMessage[] = [
  { kind: 'append', epoch, history, committed: previous, write: undefined },
  {
    kind: 'append',
    epoch,
    history: [],
    committed: previous,
    write: { previous, record, written, entries: [entry] },
  },
  { kind: 'appended', epoch, version },
  { kind: 'seal', epoch },
  { kind: 'sealed', epoch, history, completeUpTo: version },
  { kind: 'sealed', epoch, history: undefined, completeUpTo: version },
  { kind: 'sealed', epoch, history, completeUpTo: undefined },
  { kind: 'confirm', epoch, turn: 2 ** 50 },
  { kind: 'confirmed', epoch, turn: 1 },
  { kind: 'pull', epoch, turn: 1, since: version, keys: [key], oldest: 5, after: undefined },
  { kind: 'pull', epoch, turn: 1, since: undefined, keys: [], oldest: 1, after: key },
  {
    kind: 'records',
    epoch,
    turn: 1,
    older: [record],
    newer: [record],
    entries: [entry, { key, value: undefined }],
  },
  { kind: 'entries', epoch, turn: 1, at: version, entries: [entry], next: key },
  { kind: 'records', epoch, turn: 1, older: [], newer: [purge], entries: [entry], purged: version },
  { kind: 'compare', epoch, turn: 1, hashes },
  { kind: 'differences', epoch, turn: 1, at: version, differences: { end, windows } },
  { kind: 'fenced', epoch, by: 4 },
]

const PARCELS = MESSAGES.map((message) => ({ partition, message }))

test('whatever replicas say comes back as it was said', () => {
  for (const parcel of PARCELS) {
    expect(normal(decodeParcel(encodeParcel(parcel)))).toEqual(normal(parcel))
  }
})

test('what is of another partition is refused', () => {
  for (const { message } of PARCELS) {
    const decoded = decodeParcel(encodeParcel({ partition: 7 as PartitionId, message }))
    const names =
      'hashes' in message ||
      'differences' in message ||
      'keys' in message ||
      'entries' in message ||
      ('write' in message && message.write)
    expect([message.kind, decoded === undefined]).toEqual([message.kind, Boolean(names)])
  }
})

const packr = new Packr({ useRecords: false })

const ownKey = entryKey(entryPrefix(7 as PartitionId, 's', 'p'), 'k')
const longValue = encodeEntry({ version, value: new Uint8Array(VALUE_BYTES_MAX + 64) })

function longer(bytes: Uint8Array, length: number): Uint8Array {
  const whole = new Uint8Array(length)
  whole.set(bytes)
  return whole
}

test.each([
  ['no list', 7],
  ['a list that is too short', [7, 'seal']],
  ['an unknown kind', [7, 'toString', []]],
  ['a partition beyond the last', [2_048, 'seal', [1]]],
  ['a part too few', [7, 'seal', []]],
  ['an epoch that no version holds', [7, 'seal', [2 ** 32]]],
  ['a seq that no version holds', [7, 'sealed', [1, null, [1, 2 ** 48]]]],
  ['a part of a number', [7, 'seal', [1.5]]],
  ['a turn below the first', [7, 'confirm', [1, -1]]],
  ['a range of writes that ends before it begins', [7, 'sealed', [1, [[1, 3, 2]], [1, 3]]]],
  ['a key that is too short', [7, 'pull', [1, 1, null, [ownKey.subarray(0, 10)], 1, null]]],
  ['a key that is too long', [7, 'pull', [1, 1, null, [longer(ownKey, 8_193)], 1, null]]],
  ['a value that is too long', [7, 'entries', [1, 1, [1, 1], [[ownKey, longValue]], null]]],
])('%s is refused', (_, packed) => {
  expect(decodeParcel(packr.pack(packed))).toBe(undefined)
})

test.each<[string, Append]>([
  ['a write after another than the one before it', append({ previous: { epoch: 2, seq: 7 } })],
  ['a record that is none', append({ record: utf8('?') })],
  ['an entry that is none', append({ entries: [{ key, value: utf8('?') }] })],
  [
    'a range of writes that ends before it begins',
    { ...append({}), history: [{ epoch, first: 3, last: 2 }] },
  ],
])('%s is refused of a primary', (_, message) => {
  expect(decodeParcel(encodeParcel({ partition, message }))).toBe(undefined)
})

test('a message that goes on after its end is refused', () => {
  const bytes = encodeParcel({ partition, message: { kind: 'appended', epoch, version } })
  expect(decodeParcel(Uint8Array.of(...bytes, 0))).toBe(undefined)
})

function append(parts: Partial<AppendedWrite>): Append {
  const write = { previous, record, written, entries: [entry], ...parts }
  return { kind: 'append', epoch, history: [], committed: previous, write }
}

test('no damage gets through as something that cannot be said', () => {
  const random = new Random(7)
  const all = PARCELS.map(encodeParcel)
  for (let i = 0; i < 3_000; i++) {
    const bytes = Uint8Array.from(random.pick(all))
    for (let j = random.int(1, 4); j > 0; j--) {
      bytes[random.int(0, bytes.length - 1)] = random.int(0, 255)
    }
    const decoded = decodeParcel(bytes.subarray(0, random.int(0, bytes.length)))
    if (decoded === undefined) continue
    expect(normal(decodeParcel(encodeParcel(decoded)))).toEqual(normal(decoded))
  }
})

test('the largest page fits its frame', () => {
  const value = encodeEntry({ version, value: new Uint8Array(200_000) })
  const entries = Array.from({ length: Math.floor(PAGE_BYTES_MAX / value.length) }, () => ({
    key,
    value,
  }))
  const message = { kind: 'records', epoch, turn: 1, older: [], newer: [], entries } as const
  expect(encodeParcel({ partition, message }).length).toBeLessThan(PAYLOAD_BYTES_MAX)
})

/** Bytes come back as views of a buffer; they are compared as numbers. */
function normal(value: unknown): unknown {
  if (value instanceof Uint8Array) return [...value]
  if (Array.isArray(value)) return value.map(normal)
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, normal(part)]))
}

test('a page of records without a later purge has the five parts that 0.2.0 reads', () => {
  const message = { kind: 'records', epoch, turn: 1, older: [], newer: [], entries: [] } as const
  const packed = new Packr().unpack(encodeParcel({ partition, message }))
  expect(packed).toEqual([partition, 'records', [epoch, 1, [], [], []]])
})
