import { expect, test } from 'vitest'
import { selectProxy } from '../../src/outbound/proxy-selection.ts'

const CLIENTS = ['upstream', 'webhook', 'openid', 'command-line', 's3']

function select(client, variables, url = 'https://repo.example') {
  return selectProxy({ client, env: { HTTPS_PROXY: 'proxy:3128', ...variables } }, new URL(url))
}

test.each([
  [{}, ['upstream', 'webhook']],
  [{ AETHER_USE_ENV_PROXY: '0' }, ['upstream', 'webhook']],
  [{ NODE_USE_ENV_PROXY: '1' }, ['upstream', 'webhook', 'openid', 'command-line']],
  [{ NODE_OPTIONS: '--use-env-proxy' }, ['upstream', 'webhook', 'openid', 'command-line']],
  [{ AETHER_USE_ENV_PROXY: '1' }, CLIENTS],
])('with %j the proxy is used by %j, and other clients name the variable', (variables, proxied) => {
  for (const client of CLIENTS) {
    expect(select(client, variables)).toEqual(
      proxied.includes(client)
        ? { kind: 'proxy', url: new URL('http://proxy:3128') }
        : { kind: 'direct', hint: expect.stringContaining('AETHER_USE_ENV_PROXY=1') },
    )
  }
})

test.each(['localhost', '127.3.2.1', '[::1]', '[::ffff:127.0.0.1]', '10.1.2.3', 'a.corp'])(
  'no client uses the proxy for loopback or a host in NO_PROXY: %s',
  (host) => {
    const variables = { AETHER_USE_ENV_PROXY: '1', no_proxy: '10.0.0.0/8 .corp' }
    for (const client of CLIENTS) {
      expect(select(client, variables, `https://${host}`)).toEqual({ kind: 'direct' })
    }
  },
)

test.each([
  ['http://me:secret@proxy:x', 'must be a URL'],
  ['http://me:secret%@proxy', '%25'],
  ['socks5://me:secret@proxy', 'only HTTP proxies'],
])('explains the unusable proxy %s without its password', (https_proxy, explanation) => {
  const choice = JSON.stringify(select('upstream', { https_proxy }))
  expect(choice).toContain(explanation)
  expect(choice).not.toContain('secret')
})
