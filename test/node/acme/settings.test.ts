import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { LETS_ENCRYPT_DIRECTORY } from '../../../src/node/acme/lets-encrypt.ts'
import { authorityOf, readBindingKey } from '../../../src/node/acme/settings.ts'
import { aliasesOf, httpsAddressOf } from '../../../src/node/config/automatic-https.ts'
import { readConfig } from '../../../src/node/config/config.ts'
import { sharedSettingsOf } from '../../../src/node/config/shared-settings.ts'
import { NodeServices } from '../../../src/node/services/node-services.ts'
import { findRouterPort } from '../../../src/node/services/port-conflict.ts'
import { settingsWarnings } from '../../../src/node/start-check.ts'
import { bundledDescriptor } from '../../support/fixture/descriptor.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

const AUTOMATIC = 'public_url = "https://repo.test"\nauto_https = true\n'
const AUTHORITY = 'acme_directory = "https://ca.test/dir"\n'
const routerOn = (host) => `[routing]\nhost = "${host}"\nport = 80\nhttps_port = 443\nacme = true\n`

function fileWith(content: string): string {
  const path = join(temporaryDirectory(), 'aether.toml')
  writeFileSync(path, content)
  return path
}

const read = (settings) => readConfig({ config: fileWith(settings) }, {})

/** Resolves with the reason why a node would not start, or else with its warnings. */
async function check(settings: string) {
  const { value: config, error } = read(settings)
  if (error) return { error: error.detail }
  const bundled = [{ name: 'http-routing', descriptor: bundledDescriptor('routing') }]
  try {
    await (await NodeServices.open({ config, bundled, report: () => {} })).close()
    return { warnings: settingsWarnings(config) }
  } catch (cause) {
    return { error: cause.message }
  }
}

test.each([
  ['public_url = "https://repo.test"', undefined],
  [AUTOMATIC, { name: 'repo.test', host: undefined, port: 443 }],
  [`${AUTOMATIC}host = "::1"`, { name: 'repo.test', host: undefined, port: 443 }],
  [
    'host = "10.0.0.1"\npublic_url = "https://Repo.test:8443/maven"\nauto_https = true',
    { name: 'repo.test', host: '10.0.0.1', port: 8443 },
  ],
])('the listener of %j is %j', (settings, address) => {
  expect(httpsAddressOf(read(settings).value)).toEqual(address)
})

test.each([
  ['auto_https = true', 'needs a public_url with https and a host name'],
  [AUTOMATIC.replace('https:', 'http:'), 'needs a public_url with https'],
  [AUTOMATIC.replace('repo.test', '192.0.2.1'), 'and a host name'],
  [AUTOMATIC.replace('repo.test', '[::1]'), 'and a host name'],
  [`${AUTOMATIC}port = 443`, "also the node's own port"],
  ['acme_directory = "http://ca.test"', 'must be a URL such as "https:'],
  ['acme_email = "mailto:a@b.test"', 'must be an address like'],
  ['acme_eab_key_id = "a"', 'must be set together'],
  [`[routing]\nauto_https = true`, 'belongs above the first [section]'],
  [`${AUTHORITY}[routing]\nacme = true\nacme_directory = "https://b.test"`, 'keep only one'],
])('%j is refused with its line', async (settings, reason) => {
  const { error } = await check(settings)
  expect(error).toMatch(/aether\.toml:\d: /)
  expect(error).toContain(reason)
})

const BOTH_WAYS = /both need port 443.*another port.*its own address/

test.each([
  ['', '0.0.0.0'],
  ['', '192.0.2.1'],
  ['host = "192.0.2.1"\n', '::'],
  ['host = "192.0.2.1"\n', '192.0.2.1'],
])('auto_https with %j conflicts with a router on %s', async (host, router) => {
  expect((await check(host + AUTOMATIC + routerOn(router))).error).toMatch(BOTH_WAYS)
})

test("a conflict with the node's own port, which 0.10.0 accepted, gets a warning", async () => {
  const { warnings } = await check(`host = "0.0.0.0"\nport = 443\n${routerOn('0.0.0.0')}`)
  expect(warnings).toEqual([expect.stringMatching(BOTH_WAYS)])
})

test.each([
  AUTOMATIC.replace('.test', '.test:8443') + routerOn('0.0.0.0'),
  `host = "192.0.2.2"\n${AUTOMATIC}${routerOn('192.0.2.1')}`,
  `host = "2001:db8::1"\n${AUTOMATIC}${routerOn('0.0.0.0')}`,
  AUTHORITY + routerOn('0.0.0.0'),
])('%j has no fault', async (settings) => {
  expect(await check(settings)).toEqual({ warnings: [] })
})

test('an authority that nothing uses gets a warning', async () => {
  expect((await check(AUTHORITY)).warnings).toEqual([expect.stringContaining('has no effect')])
})

test("the authority is Let's Encrypt by default, and a node that joins gets the one in use", () => {
  expect(authorityOf(read(AUTOMATIC).value).directory).toBe(LETS_ENCRYPT_DIRECTORY)
  const { value: config } = read(`${AUTOMATIC}[routing]\nacme = true\n${AUTHORITY}`)
  expect(authorityOf(config).directory).toBe('https://ca.test/dir')
  expect(sharedSettingsOf(config)).toEqual({
    public_url: 'https://repo.test',
    auto_https: true,
    acme_directory: 'https://ca.test/dir',
  })
})

test.each(['-_8', '+/8=', '\uFEFF-_8\r\n'])("a binding's key can be written as %j", (text) => {
  expect([...readBindingKey(fileWith(text)).value]).toEqual([0xfb, 0xff])
})

test("an error quotes neither a binding's key, nor a path that may be one", () => {
  for (const path of [fileWith('key: c2VjcmV0'), 'c2VjcmV0']) {
    expect(readBindingKey(path).error).not.toContain('c2VjcmV0')
  }
})

test('auto_https serves each DNS name in hosts once', () => {
  const hosts =
    'hosts = ["Nexus.test.", "nexus.test", "REPO.test", "localhost", "10.0.0.1", "[::1]", "a_b"]\n'
  expect(aliasesOf(read(AUTOMATIC + hosts).value)).toEqual(['nexus.test'])
  expect(aliasesOf(read(hosts).value)).toEqual([])
})

test.each([
  ['[routing]\nport = 80', '::', 'port'],
  ['[services.http-routing]\nport = 80', '::', 'port'],
  [routerOn('10.0.0.1'), '10.0.0.2', undefined],
  ['', '::', undefined],
])('with %j, the router needs port 80 of %s for %s', (settings, host, key) => {
  expect(findRouterPort(read(settings).value, host, 80)).toBe(key)
})
