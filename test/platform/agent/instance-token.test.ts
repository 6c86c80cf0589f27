import { expect, test } from 'vitest'
import {
  makeInstanceToken,
  serviceOwner,
  verifyInstanceToken,
} from '../../../src/platform/agent/instance-token.ts'
import { parseBlueprint } from '../../../src/platform/blueprint/index.ts'

const key = new Uint8Array(32).fill(7)

test('a token tells whose instance shows it, and nobody can make one for another', () => {
  const token = makeInstanceToken(key, 'shop')
  expect(verifyInstanceToken(() => key, token)).toBe('shop')
  expect(verifyInstanceToken(() => key, token.replace('shop', 'bank'))).toBeUndefined()
  expect(verifyInstanceToken(() => new Uint8Array(32), token)).toBeUndefined()
})

test('no blueprint can pass for a service, whatever its name', () => {
  const owner = serviceOwner('http-routing')
  expect(verifyInstanceToken(() => key, makeInstanceToken(key, owner))).toBe(owner)
  const file = (name: string) => Buffer.from(`[blueprint]\nname = "${name}"\n[slices]\n`)
  expect(parseBlueprint(file('http-routing')).ok).toBe(true)
  expect(parseBlueprint(file(owner)).ok).toBe(false)
})
