import { expect, test } from 'vitest'
import { bindListeners } from '../../../src/node/services/listeners.ts'
import { descriptor } from '../../support/fixture/descriptor.ts'

const FIXED = descriptor(`settings.port.type = "port"
  listeners.api = { port_setting = "port", port_offset = 10000 }`)

const NODE = { host: '127.0.0.1', httpPort: 8080 }

test.each([
  ['127.0.0.1', ['127.0.0.1']],
  ['localhost', ['127.0.0.1']],
  ['127.0.0.2', ['127.0.0.1', '127.0.0.2']],
  ['0.0.0.0', ['0.0.0.0']],
  ['[::1]', ['127.0.0.1', '::1']],
])('a fixed listener of a node whose peers dial %s is bound on %j', (host, hosts) => {
  const cluster = { listen: `${host}:8090`, address: `${host}:8090` }
  expect(bindListeners(FIXED, {}, { ...NODE, cluster }).listeners.api).toEqual({
    bind: hosts.map((it) => ({ host: it, port: 18_080 })),
    port: 18_080,
    address: `${host}:18080`,
  })
})

test('a fixed listener is open to other machines only with a port of its own', () => {
  const bound = (settings) => bindListeners(FIXED, settings, { ...NODE, host: '0.0.0.0' }).listeners
  expect(bound({}).api.bind).toEqual([{ host: '127.0.0.1', port: 18_080 }])
  expect(bound({ port: 6379 }).api.bind).toEqual([{ host: '0.0.0.0', port: 6379 }])
})

test('the offset counts downwards from a high port', () => {
  expect(bindListeners(FIXED, {}, { ...NODE, httpPort: 60_000 }).listeners.api.port).toBe(50_000)
})

test('public listeners are sockets of the runner, in their order', () => {
  const both = descriptor(`settings.port.type = "port"
    settings.certificates.type = "certificates"
    listeners.plain = { port_setting = "port", first_port = 8000 }
    listeners.secure = { first_port = 8443, only_with = "certificates" }`)
  expect(bindListeners(both, { port: 80, certificates: [] }, NODE)).toEqual({
    listeners: { plain: { bind: [{ fd: 3 }] } },
    listen: { host: '127.0.0.1', ports: [80] },
  })
  const { listeners, listen } = bindListeners(both, { certificates: ['a'] }, NODE)
  expect(listeners.secure).toEqual({ bind: [{ fd: 4 }] })
  expect([listen.ports.at(0), listen.ports.at(-1), listen.tlsPorts[0]]).toEqual([8000, 8009, 8443])
})
