import { expect, test } from 'vitest'
import { formatInvitation, parseInvitation } from '../../../src/node/joining/invitation.ts'
import {
  parseInvitationList,
  redeem,
  withInvitation,
} from '../../../src/node/joining/invitation-list.ts'

const MEMBERS = [{ id: 'node-1', address: 'a:8090' }]
const invited = (...seeds: string[]) =>
  seeds.reduce((list, seed) => withInvitation(list, seed, 1_000), parseInvitationList(undefined, 0))

test('an invitation is good once', () => {
  const used = redeem(invited('x'), 'x', { address: 'b:8090' }, MEMBERS).value
  expect(used).toEqual({ open: [], expected: [{ id: 'node-2', address: 'b:8090' }] })
  expect(redeem(used, 'x', { address: 'c:8090' }, MEMBERS).error.message).toContain(
    'already been used',
  )
})

test('an invitation expires', () => {
  const stored = JSON.stringify(invited('x'))
  expect(redeem(parseInvitationList(stored, 999), 'x', { address: 'b:8090' }, MEMBERS).ok).toBe(
    true,
  )
  expect(redeem(parseInvitationList(stored, 1_000), 'x', { address: 'b:8090' }, MEMBERS).ok).toBe(
    false,
  )
})

test('nodes that are not started yet get different names, and keep them if they join again', () => {
  let list = invited('x', 'y', 'z')
  list = redeem(list, 'x', { address: 'b:8090' }, MEMBERS).value
  list = redeem(list, 'y', { address: 'c:8090' }, MEMBERS).value
  list = redeem(list, 'z', { address: 'b:8090' }, MEMBERS).value
  expect(list.expected).toEqual([
    { id: 'node-3', address: 'c:8090' },
    { id: 'node-2', address: 'b:8090' },
  ])
})

test.each([{ address: 'a:8090' }, { address: 'b:8090', id: 'node-1' }])(
  'the place of a member is not given away: %o',
  (request) => {
    const { error } = redeem(invited('x'), 'x', request, MEMBERS)
    expect(error.message).toBe('the cluster already has a member node-1 at a:8090')
  },
)

test('an invitation is read also when a terminal has broken it, but not when it is cut short', () => {
  const invitation = { address: { host: 'fd00::1', port: 8090 }, secret: Buffer.alloc(24, 0xab) }
  const text = formatInvitation(invitation)
  expect(parseInvitation(`${text.slice(0, 30)}\r\n ${text.slice(30)}`)).toEqual(invitation)
  expect(parseInvitation(text.slice(0, -2))).toBeUndefined()
})
