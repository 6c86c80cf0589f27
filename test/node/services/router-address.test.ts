import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { anonymousAccess } from '../../../src/node/access-options.ts'
import { readConfig } from '../../../src/node/config/config.ts'
import { findRouterAddresses } from '../../../src/node/services/router-address.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

test.each([
  ['[routing]\nport = 80', 'all'],
  ['[routing]\nhost = "127.0.0.2"', 'all'],
  ['[routing]\nhost = "0.0.0.0"', 'none'],
  ['[services.http-routing]\nhost = "192.0.2.1"', 'none'],
  ['anonymous_read = true\n[routing]\nhost = "::"', 'read'],
])('opened with %j, a request without a token may do %s', (settings, access) => {
  const config = join(temporaryDirectory(), 'aether.toml')
  writeFileSync(config, `require_tokens = false\n${settings}`)
  expect(anonymousAccess(readConfig({ config }, {}).value)).toBe(access)
})

test.each([
  ['192.0.2.1', '10.0.0.1', '0.0.0.0', { host: '192.0.2.1', peerHost: '10.0.0.1' }],
  ['192.0.2.1', '127.0.0.1', '10.0.0.2', { host: '192.0.2.1', peerHost: '10.0.0.2' }],
  ['192.0.2.1', '0.0.0.0', '0.0.0.0', { host: '192.0.2.1', peerHost: '10.0.0.3' }],
  ['10.0.0.1', '10.0.0.1', '0.0.0.0', { host: '10.0.0.1' }],
  ['0.0.0.0', '10.0.0.1', '0.0.0.0', { host: '10.0.0.1' }],
  ['0.0.0.0', '127.0.0.1', '0.0.0.0', { host: '10.0.0.3' }],
  ['0.0.0.0', 'fd00::1', '0.0.0.0', { host: '10.0.0.3', peerHost: 'fd00::1' }],
])(
  'a router on %s, a node on %s and a cluster on %s give %j',
  async (router, host, listen, found) => {
    const cluster = { listen: `${listen}:7000`, address: '10.0.0.3:7000' }
    expect(await findRouterAddresses(router, { host, httpPort: 8080, cluster })).toEqual(found)
  },
)

test('the router of a single node has no socket for other routers', async () => {
  const node = { host: '127.0.0.1', httpPort: 8080, cluster: undefined }
  expect(await findRouterAddresses('192.0.2.1', node)).toEqual({ host: '192.0.2.1' })
})
