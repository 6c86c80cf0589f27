import { expect, test } from 'vitest'
import { anonymousGrantWarning } from '../../src/safeguards/anonymous-grant.ts'
import { drainWarning } from '../../src/safeguards/drain.ts'
import { aether, startServer } from '../cli/fixture.ts'

test.each([
  ['anonymous', 'deploy', true],
  ['anonymous', 'delete', true],
  ['anonymous', 'read', false],
  ['authenticated', 'deploy', false],
])('a grant to %s to %s needs a confirmation: %s', (subject, action, isWarned) => {
  expect(anonymousGrantWarning({ subject, action }) !== undefined).toBe(isWarned)
})

test('a declined grant to anonymous is not sent', async () => {
  const server = await startServer(() => false)
  const args = ['grant', 'anonymous', 'deploy', '--server', server.url]
  const { exitCode, stderr } = await aether(args, { isTyped: true, stdin: 'n\n' })
  expect(stderr).toContain('anyone who can reach this server may then deploy everything')
  expect([exitCode, server.requests]).toEqual([1, []])
})

test.each([
  ['up up up up', undefined],
  ['up up up down', /^n4 is down, and the drain waits .* to n1 immediately$/],
  ['up up down', /^n3 is down.* n2 and n3 will remain. Two nodes tolerate no failure/],
  ['up up up', /^n2 and n3 will remain/],
  ['up up up draining', /^n2 and n3 will remain/],
  ['draining up down', undefined],
])('a drain of the first of the nodes "%s" warns of %s', (states, warning) => {
  const members = states.split(' ').map((state, index) => {
    const isDraining = state === 'draining'
    return { id: `n${index + 1}`, state: isDraining ? 'up' : state, isDraining }
  })
  expect(drainWarning({ members }, 'n1')).toEqual(warning && expect.stringMatching(warning))
})
