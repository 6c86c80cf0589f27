import { expect, test } from 'vitest'
import { Guard } from '../../../src/node/access/guard.ts'
import { shownUrl } from '../../../src/node/ui/shown-url.ts'

const guard = new Guard('127.0.0.1', ['repo.example'])

function shown(headers: Record<string, string>, pathPrefix = '', host = 'repo.example'): string {
  const place = { isKnownHost: (name: string) => guard.isKnownHost(name), pathPrefix }
  return shownUrl({ url: `http://${host}/`, headers }, place)
}

test.each([
  ['nothing', {}, 'http://repo.example'],
  [
    'Traefik that strips a prefix',
    {
      'x-forwarded-host': 'repo.example',
      'x-forwarded-port': '443',
      'x-forwarded-proto': 'https',
      'x-forwarded-prefix': '/aether',
    },
    'https://repo.example/aether',
  ],
  [
    'an ingress of Kubernetes behind a balancer that ends TLS',
    {
      'x-forwarded-host': 'repo.example',
      'x-forwarded-port': '80',
      'x-forwarded-proto': 'https',
      'x-forwarded-scheme': 'https',
    },
    'https://repo.example',
  ],
  [
    'nginx at a port of its own',
    { 'x-forwarded-port': '8443', 'x-forwarded-proto': 'https' },
    'https://repo.example:8443',
  ],
  [
    'two gateways of Spring',
    {
      'x-forwarded-host': 'repo.example:8443, inner.example',
      'x-forwarded-port': '8443,8080',
      'x-forwarded-proto': 'HTTPS,http',
      'x-forwarded-prefix': '/tools/, /aether',
    },
    'https://repo.example:8443/tools/aether',
  ],
  [
    'HAProxy with the standard header',
    { forwarded: 'for=192.0.2.1;proto=https;host="repo.example:444", for=10.0.0.1;proto=http' },
    'https://repo.example:444',
  ],
])('shows where the client has asked: %s', (_proxy, headers, url) => {
  expect(shown(headers, '', 'repo.example')).toBe(url)
})

test('the host of a proxy that rewrites it is the one that the client has asked', () => {
  const headers = { 'x-forwarded-host': 'repo.example' }
  expect(shown(headers, '', '127.0.0.1:8080')).toBe('http://repo.example')
})

test.each([
  { 'x-forwarded-host': 'evil.example' },
  { 'x-forwarded-host': 'repo.example:99999' },
  { 'x-forwarded-host': 'evil.example@127.0.0.1' },
  { 'x-forwarded-port': '99999' },
  { 'x-forwarded-port': '1/x' },
  { 'x-forwarded-proto': 'javascript' },
  { 'x-forwarded-prefix': '/a"><script>' },
  { 'x-forwarded-prefix': '/$(id)' },
  { 'x-forwarded-prefix': '//evil.example' },
  { 'x-forwarded-prefix': 'evil' },
  { forwarded: 'host="evil.example";proto' },
])('shows nothing that could lead elsewhere: %j', (headers) => {
  expect(shown(headers)).toBe('http://repo.example')
})

test('the prefix of the settings is shown unless the proxy says one', () => {
  expect(shown({}, '/maven')).toBe('http://repo.example/maven')
  expect(shown({ 'x-forwarded-prefix': '/tools/maven' }, '/maven')).toBe(
    'http://repo.example/tools/maven',
  )
  expect(shown({ 'x-forwarded-prefix': '/' }, '/maven')).toBe('http://repo.example/maven')
})
