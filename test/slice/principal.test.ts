import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  ACTIONS,
  createPrincipal,
  intersect,
  maySomewhere,
  targetOf,
} from '../../src/slice/index.ts'

const principalWith = (...permissions) =>
  createPrincipal({ name: 'ci', isAnonymous: false, permissions })

const PAYMENTS = { action: 'deploy', repository: 'releases', groupId: 'com.acme.payments' }

test.each([
  ['deploy', 'releases', 'com.acme.payments', true],
  ['read', 'releases', 'com.acme.payments.cards', true],
  ['delete', 'releases', 'com.acme.payments', false],
  ['deploy', 'snapshots', 'com.acme.payments', false],
  ['read', 'releases', 'com.acme.paymentsevil', false],
  ['read', 'releases', 'com.acme', false],
  ['read', 'releases', undefined, false],
  ['read', undefined, 'com.acme.payments', false],
  ['unknown', 'releases', 'com.acme.payments', false],
])('the right to deploy a group: %s in %s on %s is %s', (action, repository, groupId, expected) => {
  expect(principalWith(PAYMENTS).may(action, { repository, groupId })).toBe(expected)
})

test('code that names no target refuses a principal with limited rights', () => {
  expect(principalWith(PAYMENTS, { action: 'read', groupId: 'com' }).may('read')).toBe(false)
  expect(principalWith({ action: 'deploy' }).may('read')).toBe(true)
})

test('a principal keeps its rights through JSON', () => {
  const copy = createPrincipal(JSON.parse(JSON.stringify(principalWith(PAYMENTS))))
  expect([copy.may('deploy', PAYMENTS), copy.may('deploy')]).toEqual([true, false])
})

const REPOSITORIES = [undefined, 'releases', 'central']
const GROUPS = [undefined, 'a', 'ab', 'a.b', 'a.bc', 'a.b.c', 'b', 'a:b', 'a:b.c', 'a.b:c']
const permission = fc.record({
  action: fc.constantFrom(...ACTIONS),
  repository: fc.constantFrom(...REPOSITORIES),
  groupId: fc.constantFrom(...GROUPS),
})
const allows = (held, wanted) => principalWith(held).may(wanted.action, targetOf(wanted))

test('permissions only add, in any order', async () => {
  await fc.assert(
    fc.property(fc.array(permission), permission, (held, wanted) => {
      const byOne = held.some((each) => allows(each, wanted))
      expect(principalWith(...held).may(wanted.action, targetOf(wanted))).toBe(byOne)
    }),
  )
})

test('an intersection allows exactly what both permissions allow', async () => {
  await fc.assert(
    fc.property(permission, permission, permission, (a, b, wanted) => {
      const both = intersect(a, b)
      const isAllowed = both !== undefined && allows(both, wanted)
      expect(isAllowed).toBe(allows(a, wanted) && allows(b, wanted))
    }),
    { numRuns: 1_000 },
  )
})

test('an action is allowed somewhere in a target when it is allowed on a part of it', async () => {
  const parts = REPOSITORIES.flatMap((repository) =>
    GROUPS.map((groupId) => ({ repository, groupId })),
  )
  await fc.assert(
    fc.property(permission, permission, (held, { action, ...target }) => {
      const isAllowed = parts.some(
        (part) =>
          allows({ action, ...target }, { action, ...part }) && allows(held, { action, ...part }),
      )
      expect(maySomewhere(principalWith(held), action, targetOf(target))).toBe(isAllowed)
    }),
  )
})
