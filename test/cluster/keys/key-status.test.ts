import { expect, test } from 'vitest'
import { keyStatus } from '../../../src/cluster/keys/key-status.ts'
import { describeKeys } from '../../../src/safeguards/doctor/keys.ts'

/** Members n1, n2, … with these keys in their vitals. */
function linesOf(keyId: string | undefined, ...all: (object | 'old' | 'down')[]): string {
  const members = all.map((keys, at) => ({
    id: `n${at + 1}`,
    state: keys === 'down' ? 'down' : 'up',
    vitals: { keys: typeof keys === 'string' ? undefined : keys },
  }))
  return describeKeys({ members, keys: keyStatus(members, keyId) }).join('\n')
}

const A = { encryptionKey: 'A', keyOnDisk: 'A' }
const TO_B = { encryptionKey: 'B', keyOnDisk: 'A', hasPreviousEncryptionKey: true }
const AT_B = { ...TO_B, keyOnDisk: 'B' }
const NEW_SECRET = { secret: 'new', hasPreviousSecret: true }

test.each([
  [undefined, [{}, 'old', 'down'], 'encryption: OFF, secrets are stored unencrypted'],
  [
    undefined,
    [{ encryptionKey: 'A' }, {}, 'old', 'down', { encryptionKey: 'B' }],
    'OFF, will be enabled with the key A once every member has the key; currently n2 has no key, n3 has not reported yet, n4 is down, n5 has the key B',
  ],
  [
    'A',
    [A, { encryptionKey: 'A' }],
    'may still hold values that are not encrypted with this key: n2 is still re-encrypting its consensus log',
  ],
  [
    'A',
    [A, TO_B],
    'on with the key A, will change to the key B once every member has the key; currently n1 has the key A',
  ],
  ['B', [AT_B, 'down'], 'may still hold values that are not encrypted with this key: n2 is down'],
  ['B', [AT_B, AT_B], 'the previous key is no longer needed: remove it from n1, n2'],
  [
    undefined,
    [NEW_SECRET, { secret: 'old' }],
    'keep previous_secret_file: n2 has a different secret',
  ],
  [undefined, [NEW_SECRET, { secret: 'new' }], 'until you remove previous_secret_file from n1'],
])('with the key %s in use and the members %j the status says: %s', (keyId, members, line) => {
  expect(linesOf(keyId, ...members)).toContain(line)
})

test('a cluster whose disks all have the one key says only that', () => {
  expect(linesOf('A', A, A)).toBe('encryption: on with the key A')
})
