import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { AccessPolicy } from '../../../src/node/access/policy.ts'
import { ACTIONS, createPrincipal } from '../../../src/slice/index.ts'

const principalWith = (permissions) =>
  createPrincipal({ name: '', isAnonymous: false, permissions })
const actionsOf = (permissions) =>
  ACTIONS.filter((action) => principalWith(permissions).may(action))

test.each([
  ['read', ['read']],
  ['deploy', ['read', 'deploy']],
  ['release', ['read', 'deploy']],
  ['admin', ['read', 'deploy', 'delete', 'administer']],
])('without grants the role %s allows %j on everything', (role, actions) => {
  expect(actionsOf(new AccessPolicy().ofRole('token:ci', { role }))).toEqual(actions)
})

test('what is open to all holds for a token up to its role', () => {
  const policy = new AccessPolicy([{ subject: 'authenticated', action: 'delete' }])
  const limited = { groupIds: ['com.acme'] }
  expect(actionsOf(policy.ofRole('token:a', { role: 'read', ...limited }))).toEqual(['read'])
  expect(actionsOf(policy.ofRole('token:a', { role: 'deploy', ...limited }))).toEqual([
    'read',
    'deploy',
  ])
  expect(actionsOf(policy.ofAnonymous('none'))).toEqual([])
  expect(
    actionsOf(new AccessPolicy([], true).ofRole('token:a', { role: 'deploy', ...limited })),
  ).toEqual(['read'])
})

const repository = fc.constantFrom(undefined, 'releases', 'central')
const groupId = fc.constantFrom(undefined, 'a', 'a.b', 'ab')
const action = fc.constantFrom(...ACTIONS)
const subject = fc.constantFrom('user:al', 'user:bo', 'group:dev', 'group:al', 'authenticated')
const listOf = (entry) => entry.map((each) => each && [each])

test('a personal token never has a right that its owner lacks', async () => {
  const role = fc.constantFrom('read', 'deploy', 'admin')
  await fc.assert(
    fc.property(
      fc.array(fc.record({ subject, action, repository, groupId })),
      fc.record({ role, repositories: listOf(repository), groupIds: listOf(groupId) }),
      (grants, token) => {
        const owner = principalWith(grants.filter((it) => /user:al|dev|auth/.test(it.subject)))
        const permissions = new AccessPolicy(grants).ofUser({ name: 'al', groups: ['dev'] }, token)
        expect(permissions.filter((each) => !owner.may(each.action, each))).toEqual([])
      },
    ),
  )
})
