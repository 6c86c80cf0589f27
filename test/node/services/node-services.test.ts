import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { readConfig } from '../../../src/node/config/config.ts'
import { NodeServices } from '../../../src/node/services/node-services.ts'
import { bundledDescriptor, descriptor } from '../../support/fixture/descriptor.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

const ROUTING = bundledDescriptor('routing')
const CACHING = bundledDescriptor('cache')
const FLAGS = descriptor(`settings.max_flags = { type = "integer", default = 10 }
  settings.port.type = "port"
  listeners.api = { port_setting = "port", port_offset = 11000 }`)

async function open(...lines: string[]) {
  const file = join(temporaryDirectory(), 'aether.toml')
  writeFileSync(file, lines.join('\n'))
  const warnings = []
  const services = await NodeServices.open({
    config: readConfig({ config: file }, {}).value,
    isLocal: true,
    bundled: [
      { name: 'http-routing', descriptor: ROUTING },
      { name: 'caching', descriptor: CACHING },
    ],
    report: (_level, _message, detail) => warnings.push(detail),
  })
  onTestFinished(() => services.close())
  services.useHttp({ port: 8080, tls: undefined })
  return { services, warnings }
}

test('settings with reload reach a service through its feed, the others at its start', async () => {
  const { services } = await open('[routing]', 'port = 80', 'trusted_proxies = "10.0.0.0/8"')
  expect(services.reloadedSettings('http-routing')).toBeUndefined()
  expect((await services.setUp('http-routing', ROUTING)).value.settings).toEqual({ port: 80 })
  expect(services.reloadedSettings('http-routing')).toEqual({
    certificates: [],
    trustedProxies: ['10.0.0.0/8'],
    httpsRedirect: true,
    accessLog: true,
    http2: true,
  })
})

test.each([
  ['routing', 'https_port = 443', 'https_port needs certificates or acme = true'],
  ['routing', 'acme_directory = "https://ca.test/dir"', 'needs acme = true'],
  ['routing', 'acme_directory = "http://ca.test/dir"', 'must be a URL such as "https:'],
  ['routing', 'trusted_proxies = "10.0.0.0/33"', 'must be an address or a network such as'],
  ['routing', 'trusted_proxies = "proxy.example"', 'must be an address or a network such as'],
  ['routing', 'certificates = 5', 'must be text in quotes, or a list like ["a", "b"]'],
  ['routing', 'certificate = "a"', 'did you mean certificates'],
  ['routing', 'host = "0.0.0.0:80"', 'routing.host: must be an address of this machine'],
  ['routing', 'host = ""', 'routing.host: must be an address of this machine'],
  ['routing', 'realm = "a"', 'the setting realm belongs above the first [section]'],
  ['caching', 'memory = "8GB"', 'caching.memory: must be an amount of memory from "16MB" to "4GB"'],
  ['services.caching', 'port = 0', 'services.caching.port: must be a whole number from 1'],
])('a node does not start with [%s] %s', async (section, line, reason) => {
  const refusal = await open(`[${section}]`, line).catch((cause) => cause.message)
  expect(refusal).toContain('aether.toml:2: ')
  expect(refusal).toContain(reason)
})

test('a service has one table', async () => {
  await expect(open('[caching]', '[services.caching]')).rejects.toThrow(
    'keep only one of these sections',
  )
})

test('a service that is not bundled finds its settings in [services.<name>]', async () => {
  const { services, warnings } = await open('[services.my-flags]', 'max_flags = 3', 'colour = 1')
  const { settings, environment } = (await services.setUp('my-flags', FLAGS)).value
  expect(settings).toEqual({ maxFlags: 3 })
  expect(environment.listeners.api.port).toBe(19_080)
  expect(warnings).toEqual([{ service: 'my-flags', settings: ['colour'] }])
})

test('a wrong setting fails its service, but not the applications that need its port', async () => {
  const { services } = await open('[services.flags]', 'port = 7000', 'max_flags = "many"')
  expect((await services.setUp('flags', FLAGS)).error.detail).toMatch(/aether.toml:3: .*"many"/)
  expect(services.portsOf('flags', FLAGS).value).toEqual({ api: 7000 })
})

test('only with acme_port does a node start before its first certificate exists', async () => {
  const lines = ['[routing]', 'https_port = 443', `certificates = "${temporaryDirectory()}/live"`]
  await expect(open(...lines)).rejects.toMatchObject({ code: 'tls-refused' })
  const { services } = await open(...lines, 'acme_port = 8888')
  expect((await services.setUp('http-routing', ROUTING)).value.listen.tlsPorts).toEqual([443])
})

const ACME = ['[routing]', 'acme = true', 'acme_directory = "https://ca.test/dir"']

test('with ACME, the router gets a socket for TLS', async () => {
  const { services } = await open(...ACME, 'https_port = 443', 'host = "127.0.0.2"')
  const { listen } = (await services.setUp('http-routing', ROUTING)).value
  expect(listen).toMatchObject({ host: '127.0.0.2', tlsPorts: [443] })
})

test("with auto_https, a member's router stays on loopback, but other routers reach it", async () => {
  const secret = join(temporaryDirectory(), 'cluster.secret')
  writeFileSync(secret, 's'.repeat(64))
  const { services } = await open(
    'public_url = "https://repo.test"\nauto_https = true',
    `[cluster]\nname = "c"\nid = "a"\nadvertise = "192.0.2.1:8090"\nsecret_file = "${secret}"`,
  )
  const { listen } = (await services.setUp('http-routing', ROUTING)).value
  expect(listen).toMatchObject({ host: '127.0.0.1', peerHost: '192.0.2.1', tlsPorts: undefined })
})

test('a certificate in a file wins over an issued one, also as a wildcard', async () => {
  const file = join(import.meta.dirname, '../../support/fixture/tls/wildcard.pem')
  const { services } = await open(...ACME, `certificates = "${file}"`)
  await services.setUp('http-routing', ROUTING)
  const certificates = ['a.shop.test', 'a.b.shop.test'].map((host) => ({ names: [host] }))
  services.https.issued = () => ({ certificates: () => certificates })
  const settings = services.reloadedSettings('http-routing')
  expect(settings.certificates.flatMap(({ names }) => names)).toEqual([
    '*.shop.test',
    'a.b.shop.test',
  ])
  expect(services.reloadedSettings('http-routing')).toBe(settings)
})

const OWN_CERTIFICATE = 'host = "0.0.0.0"\ntls_certificate = "a.pem"\ntls_key = "a.key"'
const autoHttps = (port: number) =>
  `host = "192.0.2.1"\nauto_https = true\npublic_url = "https://repo.test:${port}"`

test.each([
  ['host = "0.0.0.0"', '', '0.0.0.0'],
  [OWN_CERTIFICATE, '', '127.0.0.1'],
  [OWN_CERTIFICATE, 'port = 80\nacme = false', '127.0.0.1'],
  [OWN_CERTIFICATE, 'host = "192.0.2.2"', '192.0.2.2'],
  [OWN_CERTIFICATE, 'acme = true', '0.0.0.0'],
  [OWN_CERTIFICATE, 'certificates = "later.pem"\nacme_port = 8888', '0.0.0.0'],
  [autoHttps(443), 'port = 80', '127.0.0.1'],
  [autoHttps(9443), '', '127.0.0.1'],
  [autoHttps(9443), 'port = 80', '192.0.2.1'],
])('with %j and [routing] %j, the router listens on %s', async (node, routing, host) => {
  const { services } = await open(node, '[routing]', routing)
  expect((await services.setUp('http-routing', ROUTING)).value.listen.host).toBe(host)
})

test('a router that stays on loopback has a socket for the routers of other members', async () => {
  const secret = join(temporaryDirectory(), 'secret')
  writeFileSync(secret, 'a'.repeat(64), { mode: 0o600 })
  const cluster = `[cluster]\nid = "n1"\nsecret_file = "${secret}"\npeers.n1 = "192.0.2.1:8090"`
  const { services } = await open(OWN_CERTIFICATE, cluster)
  const { listen } = (await services.setUp('http-routing', ROUTING)).value
  expect(listen).toMatchObject({ host: '127.0.0.1', peerHost: '192.0.2.1' })
})

test('services learn that the node has auto_https', async () => {
  expect((await open(autoHttps(443))).services.tls().hasAutoHttps).toBe(true)
})
