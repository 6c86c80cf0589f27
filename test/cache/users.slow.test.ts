import { hash } from 'node:crypto'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { Users } from '../../src/cache/users.ts'
import { TokenCheck } from '../../src/slice/service/index.ts'
import { ContextNode } from '../slice/context/fixture.ts'
import { VirtualClock } from '../support/twin/clock.ts'
import { Place } from './redis/place.ts'

const tokenOf = (name, rest = {}) => ({ name, sha256: hash('sha256', `of ${name}`), ...rest })

const VIEW = {
  blueprints: { shop: { tokenSha256: tokenOf('instance').sha256 } },
  tokens: [
    tokenOf('admin'),
    tokenOf('release', { blueprint: 'shop' }),
    tokenOf('stale', { blueprint: 'deleted' }),
  ],
  expiringTokens: [tokenOf('valid', { expiresMs: 2 }), tokenOf('expired', { expiresMs: 1 })],
}

let node: ContextNode
let users: Users
let place: Place

beforeEach(async () => {
  node = await ContextNode.open()
  node.publish(VIEW)
  node.useTokens([tokenOf('fresh', { role: 'admin' })])
  const { feed } = node.client()
  const clock = { nowMs: () => 1 }
  users = new Users(false, new TokenCheck({ feed, clock, timers: new VirtualClock() }))
  await feed.watch((view) => users.use(view))
  place = await new Place({ isOpen: false, userOf: users.find.bind(users) }).start()
})
afterEach(async () => {
  await place.end()
  await node.close()
})

test.each([
  ['shop', 'admin', 'shop'],
  ['default', 'admin', 'default'],
  ['default', 'release', 'shop'],
  ['shop', 'release', 'shop'],
  ['default', 'instance', 'shop'],
  ['shop', 'valid', 'shop'],
])('the user %s with the token %s has the caches of %s', (name, token, space) => {
  expect(users.find(name, `of ${token}`)).toMatchObject({ space })
})

test.each([
  ['shop', 'nobody', 'The password must be an administrator token'],
  ['shop', 'expired', 'The token expired at 1970'],
  [
    'shpo',
    'admin',
    `'shpo': expected the name of a blueprint that sets requires = ["caching"]; available: shop.`,
  ],
  ['shop/0', 'admin', "': expected the name of a blueprint"],
  ['', 'admin', "': expected the name of a blueprint"],
  ['other', 'release', "This token is for the blueprint 'shop'"],
  ['other', 'instance', "This token is for the blueprint 'shop'"],
  [
    'default',
    'stale',
    `'deleted': expected the name of a blueprint that sets requires = ["caching"].`,
  ],
])('the user %j with the token %s is refused', async (name, token, reason) => {
  const answer = await place.client().ask('auth', name, `of ${token}`)
  expect(answer).toMatch(/^-WRONGPASS/)
  expect(answer).toContain(reason)
})

test('a connection ends when its token is revoked, or another blueprint takes the name', async () => {
  const [admin, instance] = [place.client(), place.client()]
  await admin.ask('auth', 'shop', 'of admin')
  await instance.ask('auth', 'shop', 'of instance')
  node.publish({ ...VIEW, blueprints: {}, tokens: [] })
  expect(await admin.reply()).toBe('')
  expect(await instance.ask('ping')).toBe('+PONG')
  node.publish({ ...VIEW, blueprints: { shop: { tokenSha256: tokenOf('heir').sha256 } } })
  expect(await instance.reply()).toBe('')
})

test('a login waits for the node when the view lacks its token', async () => {
  const client = place.client()
  expect(await client.ask('hello', '3', 'auth', 'shop', 'of fresh')).toMatch(/^%7/)
  expect(await client.ask('dbsize')).toBe(':0')
})

test('a token that cannot be checked gets TRYAGAIN, and never WRONGPASS', async () => {
  await node.stop()
  const answer = await place.client().ask('auth', 'shop', 'of somebody')
  expect(answer).toMatch(/^-TRYAGAIN The node is unreachable/)
})
