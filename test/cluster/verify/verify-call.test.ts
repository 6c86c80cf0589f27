import fc from 'fast-check'
import { expect, test } from 'vitest'
import { utf8 } from '../../../src/base/bytes.ts'
import {
  decodeAnswer,
  decodeQuestion,
  encodeAnswer,
  encodeQuestion,
} from '../../../src/cluster/verify/verify-call.ts'

const blob = 'ab'.repeat(32)

test('questions and answers go there and back', () => {
  const input = { spaces: ['artifacts'], blobs: [blob] }
  expect(decodeQuestion(encodeQuestion('holders', input))).toEqual({ name: 'holders', input })
  const holders = [{ space: 'artifacts', partitionKey: 'r/ä', sortKey: 'ä/"1"', blob }]
  const output = { holders, isComplete: true }
  expect(decodeAnswer('holders', encodeAnswer('holders', output))).toEqual(output)
})

test('anything else is refused', () => {
  const name = fc.constantFrom('holders', 'toString', '__proto__', 'other')
  fc.assert(
    fc.property(name, fc.jsonValue({ maxDepth: 0 }), (name, value) => {
      expect(decodeQuestion(utf8(JSON.stringify([name, value])))).toBeUndefined()
      expect(decodeAnswer('check', utf8(JSON.stringify(value)))).toBeUndefined()
    }),
  )
})
