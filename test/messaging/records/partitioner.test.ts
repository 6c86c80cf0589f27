import { expect, test } from 'vitest'
import { utf8 } from '../../../src/base/bytes.ts'
import { partitionOfKey } from '../../../src/messaging/records/index.ts'

// The hashes are those of Kafka's `Utils.murmur2`.
test.each([
  ['21', -973932308],
  ['foobar', -790332482],
  ['a-little-bit-long-string', -985981536],
  ['a-little-bit-longer-string', -1486304829],
  ['abc', 479470107],
])('puts the key %s where the Java client does', (key, hash) => {
  expect(partitionOfKey(utf8(key), 1_000_003)).toBe((hash & 0x7fffffff) % 1_000_003)
})
