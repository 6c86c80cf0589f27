import { expect, test } from 'vitest'
import { AetherError } from '../../src/base/fault.ts'
import { withDamageAdvice } from '../../src/node/damage-advice.ts'
import { FailStop } from '../../src/storage/fail-stop.ts'

const DAMAGE = new AetherError('data-damaged', 'a bad block', '')

test('a member whose write meets damage names it, and the commands that replace the node', () => {
  const fault = withDamageAdvice(new FailStop().fail(DAMAGE), { data: '/d', cluster: { id: 'n3' } })
  expect(fault.message).toBe('the data directory /d is damaged: a bad block')
  expect(fault.next).toMatch(/aether cluster remove n3.*aether cluster add n3/s)
})

test('a single node is told to salvage its directory', () => {
  const { next } = withDamageAdvice(DAMAGE, { data: '/d' })
  expect(next).toContain('aether salvage <new directory> --data /d')
  expect(next).not.toContain('cluster')
})

test.each([undefined, { id: 'n3' }])('the instances are stopped first, in %o', (cluster) => {
  const { next } = withDamageAdvice(DAMAGE, { data: '/d', cluster })
  expect(next.match(/aether .*/)[0]).toBe('aether stop --data /d')
})

test('a failed sync is no damage', () => {
  const fault = new FailStop().fail(new Error('EIO'))
  expect(withDamageAdvice(fault, { data: '/d' })).toBe(fault)
})
