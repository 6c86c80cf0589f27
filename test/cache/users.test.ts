import { hash } from 'node:crypto'
import { expect, test } from 'vitest'
import { Users } from '../../src/cache/users.ts'

function usersOf(isOutdated = () => false): Users {
  const users = new Users(false, isOutdated)
  const tokens = [
    { name: 'admin' },
    { name: 'release', blueprint: 'shop' },
    { name: 'instance', blueprint: 'shop', isOfInstances: true },
    { name: 'stale', blueprint: 'deleted' },
  ].map((token) => ({ ...token, digest: hash('sha256', token.name, 'hex') }))
  users.use({ version: '1', key: '', tokens })
  return users
}

test.each([
  ['shop', 'admin', 'shop'],
  ['default', 'admin', 'default'],
  ['default', 'release', 'shop'],
  ['shop', 'release', 'shop'],
  ['default', 'instance', 'shop'],
])('the user %s with the token %s has the caches of %s', (name, token, space) => {
  expect(usersOf().find(name, token)).toMatchObject({ space })
})

test.each([
  ['shop', 'hunter2', 'The password is a token'],
  ['shpo', 'admin', "'shpo' is none; there are: shop."],
  ['shop/0', 'admin', 'is none'],
  ['', 'admin', 'is none'],
  ['other', 'release', "This token is for the blueprint 'shop'"],
  ['other', 'instance', "This token is for the blueprint 'shop'"],
  ['default', 'stale', "'deleted' is none."],
])('the user %j with the token %s is refused', (name, token, reason) => {
  expect(usersOf().find(name, token)).toContain(reason)
})

test('tokens that may have been revoked count for nothing while the node is away', () => {
  let isAway = false
  const users = usersOf(() => isAway)
  const user = users.find('shop', 'admin')
  isAway = true
  expect(user.isRevoked()).toBe(true)
  expect(users.find('shop', 'admin')).toContain('The node is away')
  expect(users.find('shop', 'instance')).toMatchObject({ space: 'shop' })
})
