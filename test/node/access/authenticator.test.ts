import { expect, onTestFinished, test, vi } from 'vitest'
import { Authenticator } from '../../../src/node/access/authenticator.ts'
import { digestOf } from '../../../src/node/access/credential.ts'
import {
  isInstanceToken,
  makeInstanceToken,
  verifyInstanceToken,
} from '../../../src/platform/agent/instance-token.ts'

function stored(name: string, token: string) {
  return { name, role: 'admin', sha256: digestOf(token) }
}

const TOKENS = [stored('ci', 'aether_one'), stored('ops', 'aether_two')]

test('each request of a connection is from whom its own header names', () => {
  const authenticator = new Authenticator('none')
  authenticator.setState({ tokens: TOKENS })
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

test('without a quorum a known token counts, and an unknown one is not called wrong', async () => {
  const authenticator = new Authenticator('none')
  let hasQuorum = false
  authenticator.setState({ tokens: TOKENS })
  authenticator.setOutdatedCheck(() => !hasQuorum)
  expect(await authenticator.verify('aether_one')).toMatchObject({
    value: { principal: { name: 'ci' } },
  })
  expect(await authenticator.verify('aether_new')).toMatchObject({ error: { status: 503 } })
  hasQuorum = true
  expect(await authenticator.verify('aether_new')).toEqual({ ok: true, value: undefined })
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
  authenticator.setState({ tokens: TOKENS })
  const connection = {}
  expect(authenticator.authenticate('Bearer aether_one', connection)?.name).toBe('ci')
  authenticator.setState({ tokens: TOKENS.slice(1) })
  expect(authenticator.authenticate('Bearer aether_one', connection)).toBeUndefined()
})

test('an instance is not refused for good before its node knows the key of its token', async () => {
  const authenticator = new Authenticator('none')
  authenticator.setState({ tokens: TOKENS })
  let key: Uint8Array | undefined
  authenticator.useInstances({
    ownerOf: (token) => key && verifyInstanceToken(() => key, token),
    requiresRepository: () => false,
    mayOwnLater: (token) => key === undefined && isInstanceToken(token),
    isInstance: () => false,
  })
  const header = `Bearer ${makeInstanceToken(new Uint8Array(32), 'shop')}`
  expect(authenticator.authenticate(header, {})).toBeUndefined()
  expect(await authenticator.verify(header.slice(7))).toMatchObject({ error: { status: 503 } })
  expect(await authenticator.verify('aether_three')).toEqual({ ok: true, value: undefined })
  key = new Uint8Array(32)
  expect(authenticator.authenticate(header, {})?.instanceOf).toBe('shop')
})

test("a deleted blueprint's token ends on the connection that has used it", () => {
  vi.useFakeTimers({ toFake: ['Date'], now: 1_000 })
  onTestFinished(() => void vi.useRealTimers())
  const authenticator = new Authenticator('none')
  authenticator.setState({ tokens: TOKENS })
  let key = new Uint8Array(32)
  authenticator.useInstances({ ownerOf: (token) => verifyInstanceToken(() => key, token) })
  const [header, connection] = [`Bearer ${makeInstanceToken(key, 'shop')}`, {}]
  expect(authenticator.authenticate(header, connection)?.instanceOf).toBe('shop')
  key = new Uint8Array(32).fill(1)
  vi.setSystemTime(3_000)
  expect(authenticator.authenticate(header, connection)).toBeUndefined()
})

test('a token expires on the connection that has used it', async () => {
  vi.useFakeTimers({ toFake: ['Date'], now: 1_000 })
  onTestFinished(() => void vi.useRealTimers())
  const authenticator = new Authenticator('none')
  authenticator.setState({ tokens: [{ ...stored('ci', 'aether_one'), expiresMs: 2_000 }] })
  const connection = {}
  expect(authenticator.authenticate('Bearer aether_one', connection)?.name).toBe('ci')
  vi.setSystemTime(2_000)
  expect(authenticator.authenticate('Bearer aether_one', connection)).toBeUndefined()
  expect(await authenticator.verify('aether_one')).toMatchObject({
    error: { status: 401, title: 'Token expired' },
  })
})
