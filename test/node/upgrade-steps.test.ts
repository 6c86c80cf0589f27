import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readConfig } from '../../src/node/config/config.ts'
import { bundledServices } from '../../src/node/services/bundled.ts'
import { upgradeSteps } from '../../src/node/upgrade-steps.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'

const services = await bundledServices(join(import.meta.dirname, '../../lib/infra'))

const TLS = 'host = "0.0.0.0"\ntls_certificate = "a.pem"\ntls_key = "a.key"\n'
const GOOGLE = '[sign_in.oidc]\nissuer = "https://accounts.google.com"\nclient_id = "a"\n'

test.each([
  ['', ['require_tokens = false']],
  ['require_tokens = false', []],
  ['public_url = "https://repo.test"', []],
  ['public_url = "https://repo.test"\nauto_https = true\nhosts = ["nexus.test"]', ['nexus.test']],
  [`${TLS}anonymous_read = true`, ['/metrics']],
  [`${TLS}${GOOGLE}`, ['single sign-on is off']],
  [
    `${TLS}[caching]\nport = 6379\n[services.files]\nport = 9000`,
    ['[caching]', '[services.files]'],
  ],
  [`${TLS}[caching]\nport = 6379\nallow_plain = true`, []],
  ['host = "0.0.0.0"\n[caching]\nport = 6379', []],
])('with the settings %j, only existing data has the steps %j', (settings, words) => {
  const data = temporaryDirectory()
  const file = join(data, 'aether.toml')
  writeFileSync(file, settings)
  const config = readConfig({ config: file, data }, {}).value
  expect(upgradeSteps(config, undefined, services)).toEqual([])
  mkdirSync(join(data, 'engine'))
  expect(upgradeSteps(config, undefined, services)).toEqual(
    words.map((it) => expect.stringContaining(it)),
  )
})
