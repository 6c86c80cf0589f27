import type { IncomingMessage } from 'node:http'
import { describe, expect, test } from 'vitest'
import { clientOf, TrustedProxies } from '../../../src/routing/proxy/client.tcp.ts'
import { requestHead } from '../../../src/routing/upstream/request-head.ts'

const PROXIES = new TrustedProxies(['10.1.0.0/16', '192.0.2.7', '2001:db8::/32'])

function seen(remoteAddress: string, headers: Readonly<Record<string, string>>, isTls = false) {
  const socket = { remoteAddress, ...(isTls && { encrypted: true }) }
  return clientOf({ headers, socket } as unknown as IncomingMessage, 'secret', PROXIES)
}

describe('the client of a request', () => {
  test('is who sends it, whatever it says of itself', () => {
    const forged = {
      host: 'shop.test:8000',
      'x-forwarded-for': '198.51.100.1',
      'x-forwarded-proto': 'https',
      'x-forwarded-host': 'bank.test',
      'x-real-ip': '198.51.100.1',
      'x-forwarded-prefix': '/bank',
      forwarded: 'for=198.51.100.1',
      'aether-hop': 'guessed',
    }
    expect(seen('203.0.113.9', forged)).toMatchObject({
      isRouter: false,
      address: '203.0.113.9',
      forwardedFor: '203.0.113.9',
      scheme: 'http',
      publicHost: 'shop.test:8000',
      publicPort: '8000',
      prefix: '',
    })
    expect(seen('::ffff:203.0.113.9', { host: 'shop.test' }, true)).toMatchObject({
      address: '203.0.113.9',
      scheme: 'https',
      publicPort: '443',
    })
  })

  test.each(['127.0.0.1', '::1', '::ffff:10.1.2.3', '192.0.2.7', '2001:db8::5'])(
    'is who the trusted proxy %s names',
    (proxy) => {
      const told = {
        host: 'inner',
        // The first one was sent by the client itself.
        'x-forwarded-for': '198.51.100.1, 203.0.113.9, 10.1.0.1',
        'x-forwarded-proto': 'https',
        'x-forwarded-host': 'shop.test',
      }
      const address = proxy.replace('::ffff:', '')
      expect(seen(proxy, told)).toMatchObject({
        address: '203.0.113.9',
        forwardedFor: `203.0.113.9, 10.1.0.1, ${address}`,
        scheme: 'https',
        host: 'inner',
        publicHost: 'shop.test',
        publicPort: '443',
      })
      expect(seen(proxy, { 'x-real-ip': '203.0.113.9' }).address).toBe('203.0.113.9')
    },
  )

  test.each([
    ['203.0.113.9:51234', '203.0.113.9, 10.1.0.2'],
    ['[2001:db9::7]:443', '2001:db9::7, 10.1.0.2'],
    ['2001:db9::7', '2001:db9::7, 10.1.0.2'],
    ['::FFFF:203.0.113.9', '203.0.113.9, 10.1.0.2'],
    ['198.51.100.1,203.0.113.9,, 10.1.0.1:80', '203.0.113.9, 10.1.0.1, 10.1.0.2'],
    ['127.0.0.1, 203.0.113.9', '203.0.113.9, 10.1.0.2'],
    ['10.1.7.7, 10.1.0.1', '10.1.7.7, 10.1.0.1, 10.1.0.2'],
    ['198.51.100.1, unknown', '10.1.0.2'],
    ['127.evil, 10.1.0.1', '10.1.0.1, 10.1.0.2'],
    ['', '10.1.0.2'],
  ])('is first in the list when a proxy says %j', (told, forwardedFor) => {
    const address = forwardedFor.split(',')[0]
    expect(seen('10.1.0.2', { 'x-forwarded-for': told })).toMatchObject({ address, forwardedFor })
  })

  test.each([
    ['x-forwarded-proto', 'wss', { scheme: 'https', publicPort: '443' }],
    ['x-forwarded-proto', 'HTTPS', { scheme: 'https' }],
    ['x-forwarded-proto', 'https, http', { scheme: 'https' }],
    ['x-forwarded-proto', 'ws', { scheme: 'http' }],
    ['x-forwarded-proto', 'httpsx', { scheme: 'http' }],
    [
      'x-forwarded-host',
      'shop.test:8443, edge',
      { publicHost: 'shop.test:8443', publicPort: '8443' },
    ],
    ['x-forwarded-host', 'shop.test/a', { publicHost: 'inner' }],
    ['x-forwarded-host', '', { publicHost: 'inner' }],
    ['x-forwarded-port', '8443, 80', { publicPort: '8443' }],
    ['x-forwarded-port', '70000', { publicPort: '80' }],
    ['x-forwarded-prefix', '/edge/', { prefix: '/edge' }],
    ['x-forwarded-prefix', '/a, /b', { prefix: '/a/b' }],
    ['x-forwarded-prefix', '/', { prefix: '' }],
    ['x-forwarded-prefix', '//other.test', { prefix: '' }],
    ['x-forwarded-prefix', '/\\other.test', { prefix: '' }],
    ['x-forwarded-prefix', '/a; Domain=test', { prefix: '' }],
    ['x-forwarded-prefix', '/a/..', { prefix: '' }],
    [
      'forwarded',
      'for=198.51.100.1;proto=http, For="[2001:db9::7]:4711";proto=https;host="shop.test:8443"',
      { address: '2001:db9::7', scheme: 'https', publicHost: 'shop.test:8443', publicPort: '8443' },
    ],
    ['forwarded', 'for=_hidden;proto=https', { address: '10.1.0.2', scheme: 'https' }],
  ])('is understood when a proxy says %s: %s', (name, value, expected) => {
    expect(seen('10.1.0.2', { host: 'inner', [name]: value })).toMatchObject(expected)
  })

  test('cannot use Forwarded behind a proxy that writes X-Forwarded-For', () => {
    const told = { 'x-forwarded-for': '203.0.113.9', forwarded: 'for=198.51.100.1;proto=https' }
    expect(seen('10.1.0.2', told)).toMatchObject({ address: '203.0.113.9', scheme: 'http' })
  })

  test('may say who the user is only through a trusted proxy', () => {
    const rawHeaders = ['X-Forwarded-User', 'a', 'X_Forwarded_User', 'b', 'X-Original-URL', '/c']
    const headFrom = (peer: string) =>
      requestHead({ method: 'GET', target: '/', rawHeaders, client: seen(peer, {}), added: [] })
    expect(headFrom('203.0.113.9')).not.toMatch(/User|Original/)
    expect(headFrom('10.1.0.2')).toContain('X-Forwarded-User: a\r\nX-Original-URL: /c\r\n')
  })

  test('keeps its address on the way through another router of the cluster', () => {
    const told = { 'aether-hop': 'secret', 'x-forwarded-for': '203.0.113.9' }
    expect(seen('10.9.9.9', told)).toMatchObject({ isRouter: true, forwardedFor: '203.0.113.9' })
  })

  test('gives the request its id, unless that could forge lines of a log', () => {
    const idOf = (id: string) => seen('203.0.113.9', { 'x-request-id': id }).requestId
    expect(idOf('Root=1-67891233-abcdef012345678912345678')).toMatch(/^Root=/)
    expect(idOf('a "b"')).toMatch(/^[0-9a-f-]{36}$/)
    expect(idOf('a'.repeat(129))).toMatch(/^[0-9a-f-]{36}$/)
  })
})
