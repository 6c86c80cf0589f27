import { expect, test } from 'vitest'
import {
  Authenticator,
  digestOf,
  type StoredToken,
} from '../../../src/node/access/authenticator.ts'
import {
  isInstanceToken,
  makeInstanceToken,
  ownerOfToken,
} from '../../../src/platform/agent/instance-token.ts'

function stored(name: string, token: string): StoredToken {
  return { digest: digestOf(token), principal: { name, isAnonymous: false, may: () => true } }
}

const TOKENS = [stored('ci', 'aether_one'), stored('ops', 'aether_two')]

test('each request of a connection is from whom its own header names', () => {
  const authenticator = new Authenticator('none')
  authenticator.use(TOKENS)
  const connection = {}
  const nameOf = (header: string) => authenticator.authenticate(header, connection)?.name
  const headers = [
    'Bearer aether_one',
    'Bearer aether_one',
    'Bearer aether_onf',
    'Bearer aether_on',
    'Bearer aether_one2',
    'Bearer aether_two',
    'Bearer aether_one',
  ]
  expect(headers.map(nameOf)).toEqual(['ci', 'ci', undefined, undefined, undefined, 'ops', 'ci'])
})

test.each([
  { forwarded: 'for=192.0.2.1' },
  { 'x-forwarded-for': '' },
  { via: '1.1 proxy' },
  { 'x-real-ip': '192.0.2.1' },
])('without credentials a request with %j may do no more than one from elsewhere', (headers) => {
  const authenticator = new Authenticator('all', 'read')
  const direct = authenticator.anonymous({ host: 'localhost' })
  const forwarded = authenticator.anonymous({ host: 'localhost', ...headers })
  expect([direct.may('read'), direct.may('deploy'), direct.may('delete')]).not.toContain(false)
  expect([forwarded.may('read'), forwarded.may('deploy')]).toEqual([true, false])
  expect([direct.isAnonymous, forwarded.isAnonymous]).toEqual([true, true])
})

test('a token that is revoked is refused on the connection that has used it', () => {
  const authenticator = new Authenticator('none')
  authenticator.use(TOKENS)
  const connection = {}
  expect(authenticator.authenticate('Bearer aether_one', connection)?.name).toBe('ci')
  authenticator.use(TOKENS.slice(1))
  expect(authenticator.authenticate('Bearer aether_one', connection)).toBeUndefined()
})

test('an instance is not refused for good before its node knows the key of its token', () => {
  const authenticator = new Authenticator('none')
  authenticator.use(TOKENS)
  let key: Uint8Array | undefined
  authenticator.useInstances({
    ownerOf: (token) => key && ownerOfToken(key, token),
    mayOwnLater: (token) => key === undefined && isInstanceToken(token),
    isInstance: () => false,
  })
  const header = `Bearer ${makeInstanceToken(new Uint8Array(32), 'shop')}`
  expect(authenticator.authenticate(header, {})).toBeUndefined()
  expect(authenticator.mayAdmitLater(header)).toBe(true)
  expect(authenticator.mayAdmitLater('Bearer aether_three')).toBe(false)
  key = new Uint8Array(32)
  expect(authenticator.authenticate(header, {})?.instanceOf).toBe('shop')
})
