import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { utf8 } from '../../../src/base/bytes.ts'
import {
  decodeRequest,
  decodeResponse,
  encodeRequest,
  encodeResponse,
} from '../../../src/cluster/verify/verify-call.ts'

const blob = 'ab'.repeat(32)

test('requests and answers go there and back', () => {
  const input = { spaces: ['artifacts'], blobs: [blob] }
  expect(decodeRequest(encodeRequest('holders', input))).toEqual({ name: 'holders', input })
  const holders = [{ space: 'artifacts', partitionKey: 'r/ä', sortKey: 'ä/"1"', blob }]
  const output = { holders, isComplete: true }
  expect(decodeResponse('holders', encodeResponse('holders', output))).toEqual(output)
})

test('anything else is refused', async () => {
  const name = fc.constantFrom('holders', 'toString', '__proto__', 'other')
  await fc.assert(
    fc.property(name, fc.jsonValue({ maxDepth: 0 }), (name, value) => {
      expect(decodeRequest(utf8(JSON.stringify([name, value])))).toBeUndefined()
      expect(decodeResponse('check', utf8(JSON.stringify(value)))).toBeUndefined()
    }),
  )
})
